# 1. Prepare new server
ssh new-server
sudo mkdir -p /var/lib/lattice/node-4

# 2. Install Lattice
sudo cp lattice /usr/local/bin/

# 3. Generate config
lattice config generate 4 /etc/lattice/node4.toml

# 4. Update cluster config on existing nodes
# (cat replaces the editor)
for node in 1 2 3; do
    cat >> /etc/lattice/node$node.toml << END
[[cluster.peers]]
id = 4
address = "${NETWORK}4:5001"
END
done

# 5. Restart existing nodes (rolling restart)
for node in 1 2 3; do
    sudo systemctl restart lattice@$node
    sleep 30 # Wait for re-election
done

# 6. Start new node (in another terminal, because it runs in the foreground)
lattice start 4 /etc/lattice/node4.toml > /var/log/node4.log 2>&1 &
sleep 30

# 7. Verify
lattice status
# Should show 4 nodes

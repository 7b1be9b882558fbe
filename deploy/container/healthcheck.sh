#!/bin/bash
# Checks whether this container's node is ready, at its health listener or, if the configuration has none, at its metrics address.
case ${1:-} in
    "") ;;
    --help | -h)
        echo "Usage: healthcheck.sh"
        echo "Exit code 0: the node of this container serves; 1: it does not."
        exit 0
        ;;
    *) echo "healthcheck: '$1' is not understood; --help shows the usage" >&2; exit 64 ;;
esac

for port in 9101 9001; do
    # A refused connection ends the subshell.
    if (exec 3<> "/dev/tcp/127.0.0.1/$port" && printf 'GET /health/ready HTTP/1.0\r\n\r\n' >&3 && grep -q ' 200 ' <&3) 2> /dev/null; then
        exit 0
    fi
done
exit 1

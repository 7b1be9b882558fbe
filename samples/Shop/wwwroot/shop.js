const part = id => document.getElementById(id);
const customer = () => encodeURIComponent(part("customer").value || "guest");
const time = text => new Date(text).toLocaleString();

let after = "";
let next = "";

async function read(path) {
  return (await fetch(path)).json();
}

async function post(path) {
  const answer = await fetch(path, { method: "POST" });
  part("notice").textContent = answer.ok ? "" : await answer.text() || "The shop does not answer.";
}

function list(id, orders) {
  part(id).replaceChildren(...orders.map(order => Object.assign(document.createElement("li"), {
    textContent: `${time(order.placed)}, ${order.customer}: ${order.items.join(", ")} (${order.isShipped ? "shipped" : "placed"})`,
  })));
}

async function refresh() {
  const [own, all, today] = await Promise.all([
    read(`customers/${customer()}`), read(`orders?after=${encodeURIComponent(after)}`), read("orders/today")]);
  part("cart").textContent = own.cart.length ? `${own.cart.join(", ")}. Kept until ${time(own.expires)}.` : "Empty.";
  part("points").textContent = own.points;
  part("today").textContent = today;
  list("own", own.orders);
  list("all", all.orders);
  next = all.next ?? "";
  part("more").hidden = !next && !after;
  part("more").textContent = next ? "Next page" : "First page";
}

for (const button of document.querySelectorAll("[data-item]")) {
  button.onclick = () => post(`carts/${customer()}?item=${button.dataset.item}`).then(refresh);
}

part("order").onclick = () => post(`carts/${customer()}/order?coupon=${encodeURIComponent(part("coupon").value)}`).then(refresh);
part("more").onclick = () => (after = next, refresh());
setInterval(refresh, 1000);
refresh();

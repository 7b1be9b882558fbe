const part = id => document.getElementById(id);
const customer = () => encodeURIComponent(part("customer").value || "guest");
const time = text => new Date(text).toLocaleString();

let after = "";
let next = "";

async function read(path) {
  const answer = await fetch(path, { signal: AbortSignal.timeout(5_000) });
  if (!answer.ok) {
    throw new Error(`${path}: ${answer.status}`);
  }

  return answer.json();
}

// Without an answer, the change may have been stored or not.
async function post(path) {
  const answer = await fetch(path, { method: "POST", signal: AbortSignal.timeout(30_000) }).catch(() => null);
  const failure = answer?.status === 409 ? await answer.text() : "The shop has not confirmed this. Check your cart and orders.";
  part("notice").textContent = answer?.ok ? "" : failure;
}

const item = text => Object.assign(document.createElement("li"), { textContent: text });

function list(id, orders) {
  part(id).replaceChildren(...orders.map(order =>
    item(`${time(order.placed)}, ${order.customer}: ${order.items.join(", ")} (${order.isShipped ? "shipped" : "placed"})`)));
}

async function refresh() {
  try {
    await show();
    part("outage").textContent = "";
  } catch {
    part("outage").textContent = "The shop does not answer. This page may be out of date, and keeps trying.";
  }
}

async function show() {
  const [own, all, today, report] = await Promise.all([
    read(`customers/${customer()}`), read(`orders?after=${encodeURIComponent(after)}`), read("orders/today"), read("report")]);
  part("cart").textContent = own.cart.length ? `${own.cart.join(", ")}. Kept until ${time(own.expires)}.` : "Empty.";
  part("points").textContent = own.points;
  part("today").textContent = today;
  part("report").replaceChildren(...(report.lines ?? [report.notice]).map(item));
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
part("erase").onclick = () => confirm("Erase the cart, the orders and the points for good? The name cannot shop for an hour.")
  && post(`customers/${customer()}/erase`).then(refresh);
part("more").onclick = () => (after = next, refresh());
while (true) {
  await refresh();
  await new Promise(resolve => setTimeout(resolve, 1000));
}

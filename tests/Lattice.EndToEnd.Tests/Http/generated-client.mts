// Uses each route through the types that are generated from the node's document. The compiler checks them.
import { EventSource } from "eventsource";
import createClient from "openapi-fetch";
import type { components, paths } from "./lattice.js";

function expect(actual: unknown, expected: unknown) {
  if (actual !== expected) throw new Error(`Expected ${expected}, but got ${actual}.`);
}

const baseUrl = "BASE_URL";
const api = createClient<paths>({ baseUrl });
const path = { key: "typed/a b?c" };

const watch = new EventSource(`${baseUrl}/v1/watch?prefix=typed/`);
await new Promise((resolve) => watch.addEventListener("progress", resolve));
const changed = new Promise<components["schemas"]["Change"]>((resolve) => (watch.onmessage = (event) => resolve(JSON.parse(event.data))));

const lease = (await api.POST("/v1/leases", { params: { query: { ttl: "1h" } } })).data!.lease;
const put = await api.PUT("/v1/records/{key}", {
  params: { path, query: { lease }, header: { "If-None-Match": "*" } },
  body: "first",
  bodySerializer: (text) => text,
});
const revision: string = put.data!.revision!;
expect((await changed).revision, revision);
watch.close();

expect((await api.GET("/v1/records/{key}", { params: { path }, parseAs: "text" })).data, "first");
expect((await api.GET("/v1/records", { params: { query: { prefix: "typed/a b", limit: 5 } } })).data!.records[0].key, path.key);
expect((await api.DELETE("/v1/records/{key}", { params: { path, header: { "If-Match": `"${revision}0"` } } })).error!.code, "condition-failed");

const transaction = await api.POST("/v1/transactions", {
  body: { compare: [{ key: path.key, revision }], then: [{ put: { key: "typed/result", value: "done", ttl: "1h" } }] },
});
expect(transaction.data!.succeeded, true);
expect((await api.POST("/v1/leases/{lease}/renew", { params: { path: { lease }, query: { ttl: "60" } } })).data!.ttlSeconds, 60);
expect((await api.DELETE("/v1/leases/{lease}", { params: { path: { lease } } })).data!.lease, lease);
expect((await api.GET("/v1/records/{key}", { params: { path } })).error!.outcome, "not-applied");

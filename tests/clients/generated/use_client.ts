// Uses the client that @hey-api/openapi-ts has generated. generated_clients_test.py compiles and runs it.
import assert from "node:assert/strict";

import * as api from "./drumlin-api";
import { client } from "./drumlin-api/client.gen";

const basic = (key: string) => ({ Authorization: `Basic ${btoa(key)}` });
client.setConfig({ baseUrl: process.env.API, headers: basic(process.env.KEY ?? "") });

// With this, `data` is never undefined.
const sure = { throwOnError: true } as const;

function put(namespace: string, key: string, text: string, headers?: api.PutValueData["headers"]) {
  return api.putValue({ path: { namespace, key }, body: new Blob([text]), headers });
}

async function values(namespace: string) {
  const path = { namespace, key: "a/b c?d#e%f+ü/../g" };
  const bytes = Uint8Array.from({ length: 256 }, (_, i) => i);
  await api.putValue({ ...sure, path, query: { ttl: "1h" }, body: new Blob([bytes]) });
  const { data: value } = await api.getValue({ ...sure, path });
  assert.deepEqual(new Uint8Array(await value.arrayBuffer()), bytes);
  const { data: page } = await api.listKeys({ ...sure, path: { namespace }, query: { prefix: "" } });
  assert.equal(page.keys?.[0].key, path.key);
  await api.changeTtl({ ...sure, path, query: { ttl: "none" } });
  assert.equal((await api.headValue({ ...sure, path })).response.headers.get("X-Drumlin-Expires"), null);
  await api.deleteValue({ ...sure, path });
  assert.equal((await api.getValue({ path })).error?.error, "NoSuchKey");
}

async function conditions(namespace: string) {
  const made = (await put(namespace, "lock", "mine", { "If-None-Match": "*" })).response?.headers;
  const etag = made?.get("ETag") ?? assert.fail();
  const created = made?.get("X-Drumlin-Created") ?? assert.fail();
  assert.equal((await put(namespace, "lock", "yours", { "If-None-Match": "*" })).error?.error, "PreconditionFailed");
  const unchanged = await api.getValue({ path: { namespace, key: "lock" }, headers: { "If-None-Match": etag } });
  assert.equal(unchanged.response?.status, 304);
  for (const attempt of [1, 2]) {
    const retried = await put(namespace, "lock", "2", { "If-Match": etag, "x-drumlin-request-id": "r" });
    assert.equal(retried.response?.status, 204, `attempt ${attempt}`);
  }
  assert.equal((await put(namespace, "lock", "3", { "If-Match": etag })).response?.status, 412);
  assert.equal((await put(namespace, "lock", "3", { "X-Drumlin-If-Created": created })).response?.status, 204);
}

async function lists(namespace: string) {
  const path = { namespace };
  const list = async (query: api.ListKeysData["query"]) => (await api.listKeys({ ...sure, path, query })).data;
  for (const key of ["a", "b/1", "b/2", "c"]) await put(namespace, key, key);
  const first = await list({ prefix: "", limit: 3, values: true, consistent: true });
  assert.deepEqual(first.keys?.map((each) => each.value), ["a", "b/1", "b/2"]);
  assert.deepEqual((await list({ prefix: "", after: first.next })).keys?.map((each) => each.key), ["c"]);
  const folded = await list({ prefix: "", delimiter: "/", order: "descending" });
  assert.deepEqual([folded.keys?.map((each) => each.key), folded.prefixes], [["c", "a"], ["b/"]]);
  assert.equal((await list({ prefix: "b/", count: true })).count, 2);
  assert.equal((await api.deleteNamespace({ path })).error?.error, "NotEmpty");
  assert.equal((await api.deleteKeys({ ...sure, path, query: { prefix: "" } })).data.deleted, 4);
  assert.equal((await api.getNamespace({ ...sure, path })).data.partitions, 4);
  await api.deleteNamespace({ ...sure, path });
}

async function counters(namespace: string) {
  const operations = [{ key: "absent" }, { key: "text", value: "x", ttl: "1h" }, { key: "n", add: 5 }];
  const { results } = (await api.runBatch({ ...sure, body: { namespace, operations } })).data;
  assert.deepEqual([results[0].absent, results[2].value], [true, "5"]);
  // JavaScript's numbers must hold a version exactly.
  const { response } = await api.headValue({ ...sure, path: { namespace, key: "text" } });
  assert.equal(response.headers.get("ETag"), `"${results[1].version}"`);
  const added = await api.runTransaction({ ...sure, body: { namespace, writes: [{ key: "n", add: "-0.5" }] } });
  assert.equal(added.data.writes[0].value, "4.5");
  const refused = await api.runTransaction({ body: { namespace, writes: [{ key: "text", add: 1 }] } });
  assert.equal(refused.error?.error, "NotANumber");
}

async function transactions(namespace: string) {
  await put(namespace, "account/a", "100");
  const reads = [{ key: "account/a" }, { prefix: "account/" }];
  const [one, several] = (await api.runTransaction({ ...sure, body: { namespace, reads } })).data.reads ?? [];
  assert.deepEqual([one.value, several.keys?.[0].version], ["100", one.version]);
  const body: api.Transaction = {
    namespace,
    conditions: [{ key: "account/a", version: one.version }, { prefix: "account/", digest: several.digest }],
    writes: [{ key: "account/a", value: "90" }, { key: "account/b", value: "10" }],
  };
  const { data: done } = await api.runTransaction({ ...sure, body });
  const { error } = await api.runTransaction({ body });
  assert(error !== undefined && "conditions" in error);
  assert.equal(error.conditions?.[0].version, done.writes[0].version);
}

async function changes(namespace: string) {
  const { data: listed } = await api.listKeys({ ...sure, path: { namespace }, query: { prefix: "", cursor: true } });
  await put(namespace, "k", "new");
  const query = { namespace, after: listed.cursor, values: true, kinds: ["written", "deleted"] };
  const { data: page } = await api.getChanges({ ...sure, query: { ...query, format: "json", wait: "30s" } });
  assert.deepEqual(page.changes.map((each) => [each.change, each.key, each.value]), [["written", "k", "new"]]);
}

async function groups(namespace: string) {
  const path = { group: "workers" };
  await api.putConsumerGroup({ ...sure, path, query: { namespace } });
  await put(namespace, "job", "1");
  const query = { namespace, format: "json", wait: "30s", lease: "5m" } as const;
  const pulled = await api.pullChanges({ ...sure, path, query });
  assert.deepEqual(pulled.data.changes.map((each) => each.key), ["job"]);
  await api.ackChanges({ ...sure, path, query: { namespace, receipt: pulled.data.receipt } });
  const { consumers } = (await api.listConsumers({ ...sure, query: { namespace } })).data;
  assert.deepEqual(consumers.map((each) => [each.name, each.lag]), [["workers", 0]]);
}

async function administration() {
  await api.createUser({ ...sure, body: { name: "alice" } });
  const policy = { Version: "2012-10-17", Statement: [{ Effect: "Allow", Action: "admin:ViewStatus", Resource: "*" }] };
  await api.putPolicy({ ...sure, path: { policy: "status" }, body: policy });
  await api.attachUserPolicy({ ...sure, path: { user: "alice", policy: "status" } });
  const { data: key } = await api.createAccessKey({ ...sure, path: { user: "alice" } });
  const headers = basic(`${key.access_key}:${key.secret_key}`);
  assert((await api.getStatus({ ...sure, headers })).data.ready);
  assert.deepEqual((await api.getCluster({ ...sure, headers })).data.nodes.map((each) => each.up), [true]);
  assert.equal((await api.listUsers({ headers })).error?.error, "Forbidden");
  assert.equal((await api.setBalancing({ ...sure, query: { off: true } })).data.balance, false);
  assert.match((await api.getMetrics(sure)).data, /drumlin_kv_requests_total/);
}

async function main() {
  for (const test of [values, conditions, lists, counters, transactions, changes, groups]) {
    await api.createNamespace({ ...sure, path: { namespace: test.name }, query: { partitions: 4 } });
    await test(test.name);
  }
  await administration();
  console.log("done");
}

void main();

// node clients.js visits|mirror ADDRESS DESCRIPTORS: calls a node with each stock client.
const assert = require("node:assert/strict");
const fs = require("node:fs");
const { promisify } = require("node:util");
const dubbo = require("@apachedubbo/dubbo");
const dubboNode = require("@apachedubbo/dubbo-node");
const { createRegistryFromDescriptors } = require("@bufbuild/protobuf");
const connect = require("@connectrpc/connect");
const connectNode = require("@connectrpc/connect-node");
const grpc = require("@grpc/grpc-js");
const loader = require("@grpc/proto-loader");

const [name, address, file] = process.argv.slice(2);
const descriptors = fs.readFileSync(file);
const types = createRegistryFromDescriptors(descriptors);
const options = { timeoutMs: 50000 };

function* clientsOf(service) {
  for (const [library, transport, httpVersion, gzip] of [
    [connect, connectNode.createConnectTransport, "1.1", connectNode.compressionGzip],
    [connect, connectNode.createConnectTransport, "2", connectNode.compressionGzip],
    [connect, connectNode.createGrpcTransport, "2", connectNode.compressionGzip],
    [dubbo, dubboNode.createDubboTransport, "1.1", dubboNode.compressionGzip],
    [dubbo, dubboNode.createDubboTransport, "2", dubboNode.compressionGzip],
    [dubbo, dubboNode.createGrpcTransport, "2", dubboNode.compressionGzip],
  ])
    for (const more of [{}, { useBinaryFormat: false }, { sendCompression: gzip }]) {
      console.log(transport.name, httpVersion, Object.keys(more));
      yield library.createPromiseClient(
        types.findService(service), transport({ baseUrl: `http://${address}`, httpVersion, ...more }));
    }
}

async function visits() {
  const { Counter } = grpc.loadPackageDefinition(
    loader.loadFileDescriptorSetFromBuffer(descriptors, { longs: Number })).visits;
  const stock = new Counter(address, grpc.credentials.createInsecure(), { "grpc.enable_http_proxy": 0 });
  const add = promisify(stock.Add.bind(stock));
  assert.equal((await add({ name: "bob" }, { deadline: Date.now() + options.timeoutMs })).count, 1);
  let count = 1n;
  for (const client of clientsOf("visits.Counter"))
    assert.equal((await client.add({ name: "bob" }, options)).count, ++count);
}

async function mirror() {
  const payload = new Uint8Array(5000).fill(7);
  const why = 'no "ü" is left\n';
  const isSoldOut = (x) => {
    assert.deepEqual([x.code, x.rawMessage, x.metadata.get("troupe-code")], [9, why, "sold_out"]);
    return true;
  };
  for (const client of clientsOf("mirror.Mirror")) {
    // It takes longer than a call without a deadline may.
    const image = await client.show({ payload, sleepMs: 120 }, { ...options, headers: { Lane: "gray" } });
    assert.deepEqual([new Uint8Array(image.payload), image.attached], [payload, { lane: "gray" }]);
    await assert.rejects(client.show({ code: "sold_out", why }, options), isSoldOut);
    const numbers = [];
    const read = async (wish) => {
      for await (const x of client.repeat(wish, options))
        numbers.push(x.number);
    };
    await read({ payload, count: 3 });
    await assert.rejects(read({ count: 2, code: "sold_out", why }), isSoldOut);
    assert.deepEqual(numbers, [0, 1, 2, 0, 1]);
  }
}

({ visits, mirror })[name]().then(() => {
  console.log(`${name}: done`);
  process.exit(0);
});

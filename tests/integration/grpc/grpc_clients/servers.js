// node servers.js grpc FOLDER | triple DESCRIPTORS: stock servers that reply with their request.
const fs = require("node:fs");
const http2 = require("node:http2");
const { dubboNodeAdapter } = require("@apachedubbo/dubbo-node");
const { createRegistryFromDescriptors } = require("@bufbuild/protobuf");
const grpc = require("@grpc/grpc-js");
const loader = require("@grpc/proto-loader");
const { ReflectionService } = require("@grpc/reflection");

const [kind, path] = process.argv.slice(2);
if (kind === "grpc") {
  const types = loader.loadSync("cart.proto", { includeDirs: [path], keepCase: true });
  const server = new grpc.Server();
  server.addService(types["shop.Cart"], { Get: (call, done) => done(null, call.request) });
  new ReflectionService(types).addToServer(server);
  server.bindAsync(`127.0.0.1:${process.env.PORT}`, grpc.ServerCredentials.createInsecure(), () => {});
} else {
  const service = createRegistryFromDescriptors(fs.readFileSync(path)).findService("mirror.Mirror");
  const routes = (x) => x.service(
    service, { show: (wish) => ({ number: wish.count }) }, { serviceGroup: "g", serviceVersion: "2" });
  http2.createServer(dubboNodeAdapter({ routes })).listen(process.env.PORT, "127.0.0.1");
}

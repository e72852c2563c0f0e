// Entities, services and clients for troupe. See docs/services/languages.md.
export { Call, callOf, Failure, type Page, type Reply, type Request } from "./calls.js";
export { Client, EntityClient, type Options, type Transport } from "./clients.js";
export { Connection, type ConnectionOptions } from "./connection.js";
export { Entity, type FailedMessage, type LaterOptions } from "./entity.js";
export type { Rows } from "./rows.js";
export { Service } from "./service.js";

// Messages between entities and services: how a call becomes one, and what its receivers can read.
import { create, type DescMessage, type MessageShape } from "@bufbuild/protobuf";
import { Call, Failure, parse } from "./calls.js";
import type { Entity } from "./entity.js";
import type { Service } from "./service.js";
import { type Later, LaterSchema, type Turn } from "./troupe/entity_code_pb.js";
import type { Run } from "./turn.js";

/** @internal */
export const runOf = (entity: Entity): Run => entity["$context"].run!.checked();

/** @internal */
export function messageOf(turn: Turn, call: Call): Later {
  if (!(call instanceof Call))
    throw new TypeError("later() takes a call, such as SeatCalls.Sell(order)");
  if (call.key === "" && turn.key)
    throw new TypeError(`the request of ${call.service}.${call.method} lacks its entity's key`);
  const { group, version } = call.target;
  const to = (group ? `${group}/` : "") + call.service + (version ? `:${version}` : "");
  // An empty `service` means this entity's own service, group and version.
  const service = to === turn.service ? "" : to;
  return create(LaterSchema, { service, method: call.method, request: call.request });
}

/**
 * In a call of `onReply`, the reply of the message. If the reply was too large to be kept, this
 * fails with `too_large`, although the message has succeeded.
 */
export function replyOf<S extends DescMessage>(entity: Entity, schema: S): MessageShape<S> {
  const { replied } = runOf(entity).turn;
  if (!replied) throw new TypeError("there is no reply, because this is no call of an onReply");
  if (!replied.reply)
    throw new Failure("too_large",
      `${replied.service}.${replied.method} has succeeded, but its reply is too large`);
  return parse(schema, replied.reply);
}

/** An idempotency key: it is the same in all attempts of a message. It is empty in a call. */
export function messageIdOf(service: Service): string {
  const { run, messageId = "" } = service["$context"];
  return run ? run.checked().turn.messageId : messageId;
}

// The answers that wait for the next message of a stream. It writes the fields around the effects
// itself, so that large effects are not encoded twice to learn their size.
import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { frame } from "./grpc_server.js";

const messageBytesMax = 1 << 20;
const exceptionLengthMax = 2000;

export class Answers {
  /** The id of the latest chain that has begun, until the node is told. */
  begun = 0;
  readonly #writer = new BinaryWriter();
  /** Each is a whole `Answers` with one answer. Protobuf merges them when they are joined. */
  readonly #waiting: Uint8Array[] = [];
  #bytes = 0;

  get isEmpty(): boolean {
    return this.#waiting.length === 0 && this.begun === 0;
  }

  get isFull(): boolean {
    return this.#bytes >= messageBytesMax;
  }

  addEffects(id: number, effects: Uint8Array): void {
    this.#add(this.#open(id).tag(2, WireType.LengthDelimited).bytes(effects));
  }

  addException(id: number, text: string): void {
    this.#add(
      this.#open(id).tag(3, WireType.LengthDelimited).string(text.slice(0, exceptionLengthMax)));
  }

  addSkipped(id: number): void {
    this.#add(this.#open(id).tag(4, WireType.Varint).bool(true));
  }

  /** Removes as many answers as fit into a message, but at least one if there is one. */
  takeMessage(): Buffer {
    let [count, size] = [0, 0];
    for (const { length } of this.#waiting) {
      if (count > 0 && size + length > messageBytesMax) break;
      ++count;
      size += length;
    }
    this.#bytes -= size;
    if (this.begun) this.#writer.tag(2, WireType.Varint).uint32(this.begun);
    this.begun = 0;
    const last = this.#writer.finish();
    return frame([...this.#waiting.splice(0, count), last], size + last.length);
  }

  #open(id: number): BinaryWriter {
    return this.#writer.tag(1, WireType.LengthDelimited).fork().tag(1, WireType.Varint).uint32(id);
  }

  #add(writer: BinaryWriter): void {
    const answer = writer.join().finish();
    this.#waiting.push(answer);
    this.#bytes += answer.length;
  }
}

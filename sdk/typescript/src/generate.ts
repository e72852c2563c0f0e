// Generates the modules for a .proto file and its imports.
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { createFileRegistry, fromBinary } from "@bufbuild/protobuf";
import { type FileDescriptorSet, FileDescriptorSetSchema } from "@bufbuild/protobuf/wkt";
import { UsageError } from "./calls.js";
import { stubsOf } from "./stubs.js";

const locate = createRequire(import.meta.url).resolve;

/** Workers that start together share their files. An unchanged file may be read-only. */
export function writeAtOnce(path: string, content: Uint8Array): void {
  if (fs.existsSync(path) && fs.readFileSync(path).equals(content)) return;
  fs.mkdirSync(dirname(path), { recursive: true });
  const draft = `${path}.${process.pid}`;
  fs.writeFileSync(draft, content);
  fs.renameSync(draft, path);
}

/** The last file of the result is `proto`. */
export function generate(proto: string, includes: string[], out: string): FileDescriptorSet {
  function protoc(...words: string[]): void {
    const options = `-Itroupe/options.proto=${locate("../troupe/options.proto")}`;
    const folders = [...includes, dirname(proto)].map((x) => `-I${resolve(x)}`);
    const done = spawnSync("protoc", [options, ...folders, ...words], { stdio: "inherit" });
    if (done.error) throw new UsageError("protoc is not in PATH; install protobuf-compiler");
    if (done.status !== 0) throw new UsageError(`protoc cannot compile ${proto}`);
  }

  const work = fs.mkdtempSync(join(tmpdir(), "troupe-ts-"));
  try {
    protoc("--include_imports", `-o${work}/all`, resolve(proto));
    const files = fromBinary(FileDescriptorSetSchema, fs.readFileSync(join(work, "all")));
    const own = [...createFileRegistry(files).files]
      .filter((x) => !x.name.startsWith("google/protobuf/"));
    for (const file of own.filter((x) => x.services.length > 0))
      writeAtOnce(join(out, `${file.name}_troupe.ts`), Buffer.from(stubsOf(file)));
    protoc(`--plugin=${locate("@bufbuild/protoc-gen-es/bin/protoc-gen-es")}`, `--es_out=${work}`,
      "--es_opt=target=ts,import_extension=js", ...own.map((x) => x.proto.name));
    for (const name of own.map((x) => `${x.name}_pb.ts`))
      writeAtOnce(join(out, name), fs.readFileSync(join(work, name)));
    return files;
  } finally {
    fs.rmSync(work, { recursive: true });
  }
}

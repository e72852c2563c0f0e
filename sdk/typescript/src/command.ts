#!/usr/bin/env node
// The command troupe-ts.
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { statSync } from "node:fs";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { toBinary } from "@bufbuild/protobuf";
import { FileDescriptorSetSchema } from "@bufbuild/protobuf/wkt";
import { type Command, program } from "commander";
import { compile, describe } from "./app.js";
import { load } from "./bundle.js";
import { UsageError } from "./calls.js";
import { generate, writeAtOnce } from "./generate.js";
import type { WorkerOptions } from "./worker_main.js";

interface Flags {
  I?: string[];
  out: string;
  service?: string[];
  host: string;
  nodes?: string;
  accessKeyFile?: string;
  caFile?: string;
}

// The default space for young objects takes 25 MB more, and makes a worker no faster.
const nodeFlags = ["--enable-source-maps",
  ...(/semi.space/.test(process.env.NODE_OPTIONS ?? "") ? [] : ["--max-semi-space-size=4"])];

const repeated = (value: string, before: string[] = []) => [...before, value];

function existing(name: string): string {
  if (statSync(name, { throwIfNoEntry: false })?.isFile()) return name;
  const hint = name.startsWith("-") ? "; name the files before the flags" : "";
  throw new UsageError(`there is no file '${name}'${hint}`);
}

/** Runs `troupe run`, which starts the worker. */
async function launch(proto: string, app: string, others: string[], flags: Flags): Promise<void> {
  const files = generate(proto, flags.I ?? [], dirname(app));
  await compile(app);
  const services = describe(files, await load(app), flags.service);
  // Each choice of --service gets its own file, because workers may share this folder.
  const digest = createHash("sha256").update(services.join()).digest("hex");
  const descriptors = `${app}.${digest.slice(0, 8)}.pb`;
  writeAtOnce(descriptors, toBinary(FileDescriptorSetSchema, files));
  const { host, nodes, accessKeyFile, caFile } = flags;
  const options: WorkerOptions =
    { app, host, nodes, accessKeyFile, caFile, launcherPid: process.pid };
  // Detached, because it would get Ctrl-C twice, and then not wait for its calls.
  const runner = spawn("troupe", [
    "run", `--descriptors=${descriptors}`, `--host=${flags.host}`,
    ...services.map((x) => `--service=${x}`), ...others,
    "--", process.execPath, ...nodeFlags,
    fileURLToPath(new URL("worker_main.js", import.meta.url)), JSON.stringify(options),
  ], { stdio: "inherit", detached: true });
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => runner.kill());
  const [code] = await once(runner, "exit").catch(() => {
    throw new UsageError("troupe is not in PATH; install it, or add its folder");
  });
  process.exit(code ?? 1);
}

function command(name: string, description: string): Command {
  return program.command(name).description(description)
    .argument("<proto>", "the .proto file", existing)
    .option("-I <dir>", "a folder with imported .proto files", repeated);
}

program.name("troupe-ts")
  .description("Generates code from a .proto file, and runs services and entities.");
command("generate", "write the modules for a .proto file")
  .option("--out <dir>", "the folder for the modules", ".")
  .action((proto: string, flags: Flags) => void generate(proto, flags.I ?? [], flags.out));
command("run", "generate, and provide the classes of an app")
  .argument("<app>", "the .ts or .js file that exports the classes", existing)
  .argument("[flags...]", "other flags, such as --connect, go to 'troupe run'")
  .option("--service <name>", "provide only this service", repeated)
  .option("--host <host>", "where the worker listens", "127.0.0.1")
  .option("--nodes <list>", "HOST:PORT,... of HTTP ports, for calls that methods make")
  .option("--access-key-file <file>", "the key for those calls", existing)
  .option("--ca-file <file>", "the root certificate, if they need TLS", existing)
  .allowUnknownOption()
  .action(launch);

await program.parseAsync().catch((error) => {
  if (!(error instanceof UsageError || error?.syscall)) throw error;
  program.error(`troupe-ts: ${error.message}`);
});

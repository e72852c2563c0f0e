#!/usr/bin/env node
// The command troupe-ts. It may live as long as its worker, so it loads few modules.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { accessSync, constants, statSync } from "node:fs";
import { delimiter, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { type Command, program } from "commander";
import type { PrepareOptions } from "./prepare_main.js";
import { exitAfter, UsageError } from "./usage.js";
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

// The default space for young objects takes 25 MB more, and makes a worker no faster. With large
// states, the default growth of the space for old objects takes 45 MB more.
const nodeFlags = ["--enable-source-maps", "--heap-growing-percent=50",
  ...(/semi.space/.test(process.env.NODE_OPTIONS ?? "") ? [] : ["--max-semi-space-size=4"])];

const repeated = (value: string, before: string[] = []) => [...before, value];

function existing(name: string): string {
  if (statSync(name, { throwIfNoEntry: false })?.isFile()) return name;
  const hint = name.startsWith("-") ? "; name the files before the flags" : "";
  throw new UsageError(`there is no file '${name}'${hint}`);
}

const script = (name: string, options: PrepareOptions | WorkerOptions) =>
  [fileURLToPath(new URL(name, import.meta.url)), JSON.stringify(options)];

function prepare(options: PrepareOptions): string[] {
  const done = spawnSync(process.execPath, script("prepare_main.js", options),
    { stdio: ["ignore", "inherit", "inherit", "pipe"], encoding: "utf8" });
  if (done.error) throw done.error;
  if (done.status !== 0 || !done.output[3]) process.exit(done.status || 1);
  return JSON.parse(done.output[3]);
}

function isProgram(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}

/** Replaces this process, which frees its memory. Returns if that is impossible. */
function becomeTroupe(words: string[]): void {
  // Node.js has it since 22.15. It searches no PATH, and aborts if it fails.
  const { execve } = process as { execve?: (path: string, words: string[], env: object) => void };
  const path = process.env.PATH?.split(delimiter).map((x) => resolve(x, "troupe")).find(isProgram);
  if (path) execve?.(path, ["troupe", ...words], process.env);
}

/** Runs `troupe run`, which starts the worker. */
async function launch(proto: string, app: string, others: string[], flags: Flags): Promise<void> {
  const prepared = prepare({ proto, app, includes: flags.I ?? [], only: flags.service });
  const { host, nodes, accessKeyFile, caFile } = flags;
  const options: WorkerOptions =
    { app, host, nodes, accessKeyFile, caFile, launcherPid: process.pid };
  const words = [
    "run", ...prepared, `--host=${host}`, ...others,
    "--", process.execPath, ...nodeFlags, ...script("worker_main.js", options),
  ];
  becomeTroupe(words);
  // Detached, because it would get Ctrl-C twice, and then not wait for its calls.
  const runner = spawn("troupe", words, { stdio: "inherit", detached: true });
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
  .action(async (proto: string, flags: Flags) =>
    void (await import("./generate.js")).generate(proto, flags.I ?? [], flags.out));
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

await program.parseAsync().catch(exitAfter);

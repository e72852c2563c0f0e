// `troupe-ts new`: writes a small project with an entity and its test.
import * as fs from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import { generate } from "./generate.js";
import {
  findProtoc, foldersAbove, manifestOf, platformFolder, sdkFolder, shellWord,
} from "./programs.js";
import { UsageError } from "./usage.js";

const template = join(sdkFolder, "template");
// npm would not pack files with their real names.
const nameFor = (file: string) => file.includes(".") ? file : `.${file}`;

/** Where npm has got the package in this folder from: `file:` and a full path, or a URL. */
function originOf(installed: string): string | undefined {
  const root = dirname(dirname(installed));
  const lock = join(root, "node_modules/.package-lock.json");
  if (!fs.existsSync(lock)) return;
  const origin: string | undefined =
    JSON.parse(fs.readFileSync(lock, "utf8")).packages?.[relative(root, installed)]?.resolved;
  return origin?.replace(/^file:(.*)/, (_, path) => `file:${resolve(root, path)}`);
}

/** A version would let npm ask the registry, where somebody else may own the name. */
function dependencyOn(installed: string, project: string): string {
  const origin = originOf(installed);
  if (origin?.startsWith("http")) return origin;
  const tarball = origin?.startsWith("file:") && origin.slice("file:".length);
  return `file:${relative(project, tarball && fs.existsSync(tarball) ? tarball : installed)}`;
}

function manifestFor(project: string, before: object): string {
  const own = manifestOf(sdkFolder);
  const platform = platformFolder();
  const peers = Object.entries(own.peerDependencies ?? {})
    .filter(([name]) => !own.peerDependenciesMeta?.[name]?.optional);
  return JSON.stringify({
    name: basename(project).toLowerCase().match(/[a-z0-9]+/g)?.join("-") ?? "app",
    private: true,
    type: "module",
    troupe: { proto: "counter.proto", app: "counter.ts" },
    scripts: {
      dev: "troupe-ts dev",
      test: "troupe-ts generate counter.proto && tsc && node --test out/counter_test.js",
    },
    dependencies: {
      ...Object.fromEntries(peers),
      "troupe-sdk": dependencyOn(sdkFolder, project),
      ...platform && { [basename(platform)]: dependencyOn(platform, project) },
      ...before,
    },
    devDependencies: {
      "@types/node": `<=${parseInt(process.versions.node)}`, // It skips some major versions.
      typescript: `^${own.devDependencies!.typescript}`,
    },
  }, null, 2) + "\n";
}

/** `npm install` in an empty folder writes a manifest that has nothing but dependencies. */
function onlyDependencies(folder: string): object | undefined {
  try {
    const manifest = manifestOf(folder);
    return Object.keys(manifest).join() === "dependencies" ? manifest.dependencies : undefined;
  } catch {
    return undefined; // It is missing, or counts as the user's file.
  }
}

export function writeProject(folder: string): void {
  findProtoc();
  const files = fs.readdirSync(template);
  const dependencies = onlyDependencies(folder);
  const taken = [...files.map(nameFor), "counter_pb.ts", "counter_troupe.ts",
    "troupe/options_pb.ts", ...dependencies ? [] : ["package.json"]]
    .filter((x) => fs.lstatSync(join(folder, x), { throwIfNoEntry: false }));
  if (taken.length > 0)
    throw new UsageError(`${folder} already has ${taken.join(", ")}; name another folder`);
  fs.mkdirSync(folder, { recursive: true });
  const project = fs.realpathSync(folder);
  for (const file of files)
    fs.writeFileSync(join(folder, nameFor(file)), fs.readFileSync(join(template, file)),
      { flag: "wx" });
  fs.writeFileSync(join(folder, "package.json"), manifestFor(project, dependencies ?? {}),
    { flag: dependencies ? "w" : "wx" });
  generate(join(folder, "counter.proto"), [], folder);

  const hasCommand =
    foldersAbove(project).some((x) => fs.existsSync(join(x, "node_modules/.bin/troupe-ts")));
  const path = folder.startsWith("-") ? `./${folder}` : folder;
  const cd = project === fs.realpathSync(".") ? "" : `cd ${shellWord(path)} && `;
  console.log(`Wrote the entity counter.Counter to ${folder}.\n`
    + `Run it:  ${cd}${hasCommand ? "" : "npm install && "}npm run dev\n`
    + `Test it: ${cd}npm install && npm test`);
}

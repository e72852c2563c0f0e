// Finds the classes in the translation of an app.
import { pathToFileURL } from "node:url";
import { byService, type Classes } from "./dispatch.js";
import { Service, type ServiceClass } from "./service.js";

// The bundle lies beside the app, so that Node.js finds the app's packages from there.
export const bundleOf = (app: string) => `${app}.worker.mjs`;

export async function load(app: string): Promise<Classes> {
  // Only the generated bases set `$service` themselves.
  const found = Object.values(await import(pathToFileURL(bundleOf(app)).href)).filter(
    (x): x is ServiceClass => typeof x === "function" && x.prototype instanceof Service
      && "$service" in x && !Object.hasOwn(x, "$service"));
  return byService(found.filter((x) => !found.some((other) => other.prototype instanceof x)));
}

// Mistakes of the user, which need no stack trace.

/** The app or the command is wrong. The text says how to correct it. */
export class UsageError extends Error {}

/** Ends the process after such a mistake or an error of the system. Throws any other error. */
export function exitAfter(error: unknown): never {
  if (!(error instanceof UsageError || (error instanceof Error && "syscall" in error))) throw error;
  console.error(`troupe-ts: ${error.message}`);
  process.exit(1);
}

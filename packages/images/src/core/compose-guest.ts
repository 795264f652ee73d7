/** The external interface of the Compose guest. The other end is guest/compose/. */

/** The engine's TLS port. It accepts clients whose certificate is signed by `ca.pem`. */
export const ENGINE_PORT = 2376

/**
 * Returns the SHA-256 of the engine's certificate in hex, as last printed by the guest. The guest
 * prints it when the engine is ready, and every 5 s while it has no project.
 */
export function engineFingerprint(consoleLines: readonly string[]): string | undefined {
  return consoleLines
    .map((line) => /^guest: engine certificate sha256 ([\da-f]{64})\s*$/.exec(line)?.[1])
    .findLast((found) => found !== undefined)
}

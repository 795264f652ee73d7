/** What those outside need to know of the Compose guest. The other end is guest/compose/. */

/** Where the engine answers, over TLS, to those whose certificate the file `ca.pem` vouches for. */
export const ENGINE_PORT = 2376

/**
 * SHA-256 of the engine's certificate, in hexadecimal digits, as the guest said it last. It says so
 * when the engine is ready, and every 5 s while it has no project.
 */
export function engineFingerprint(consoleLines: readonly string[]): string | undefined {
  return consoleLines
    .map((line) => /^guest: engine certificate sha256 ([\da-f]{64})\s*$/.exec(line)?.[1])
    .findLast((found) => found !== undefined)
}

/** `sun_path` has 108 bytes, including the terminating zero. */
const SOCKET_PATH_BYTES_MAX = 107

/**
 * Checks the length of a socket path.
 * @throws {RangeError} the kernel would truncate it
 */
export function socketPathOf(path: string): string {
  const bytes = Buffer.byteLength(path)
  if (bytes > SOCKET_PATH_BYTES_MAX) {
    throw new RangeError(
      `socketPath has ${bytes} bytes, a unix socket takes ${SOCKET_PATH_BYTES_MAX}: ${path}`,
    )
  }
  return path
}

import { constants } from 'node:fs'
import { open, type FileHandle } from 'node:fs/promises'

/** Linux, include/uapi/asm-generic/fcntl.h: __O_TMPFILE | O_DIRECTORY. Node has no name for it; the
 * value of O_DIRECTORY differs between x86-64 and arm64. */
const O_TMPFILE = 0o20_000_000 | constants.O_DIRECTORY

/**
 * Opens an unnamed in-memory file, which no crash can leave behind. Only a process that inherits
 * the descriptor can reopen it, through /proc/self/fd, even as another user.
 *
 * @param bytes - the size. The file holds zeroes, which take no memory until they are written.
 */
export async function openNamelessFile(bytes = 0): Promise<FileHandle> {
  const file = await open('/dev/shm', constants.O_RDWR | O_TMPFILE, 0o600)
  try {
    await file.chmod(0o666)
    await file.truncate(bytes)
    return file
  } catch (error) {
    await file.close()
    throw error
  }
}

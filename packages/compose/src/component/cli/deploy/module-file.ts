/** Recognizes WebAssembly modules among the files that `deploy` is given. */
import { createReadStream, type Stats } from 'node:fs'
import { buffer } from 'node:stream/consumers'

/** The first bytes of WebAssembly's binary format. */
const MAGIC = Buffer.from('\0asm')

export function isModule(bytes: Uint8Array): boolean {
  return MAGIC.equals(bytes.subarray(0, MAGIC.length))
}

/** Decides by the name or the content. A pipe is not opened, because it can be read only once. */
export async function isModuleFile(path: string, found: Stats | undefined): Promise<boolean> {
  if (found && !found.isFile()) return false
  if (/\.wasm$/i.test(path)) return true
  if (!found) return false
  // Whoever reads the whole file reports why it cannot be read.
  return await buffer(createReadStream(path, { start: 0, end: MAGIC.length })).then(
    isModule,
    () => false,
  )
}

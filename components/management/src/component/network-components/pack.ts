/** Packs a component into a signed file. */
import { cp, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { codeOf, UsageError } from '@mycelium/component'
import { VERSION } from '@mycelium/component/core'
import {
  type ArchiveHead,
  describeFolder,
  inScratch,
  readKey,
  withSignature,
  writeArchive,
} from '@mycelium/component/signed'
import { messageOf } from '@mycelium/interface/errors'
import { ENTRY_FILE } from './constants.ts'

export interface PackInit {
  /** A module, or a directory with {@link ENTRY_FILE}. */
  readonly source: string
  readonly out: string
  /** The file of the private key. */
  readonly key: string
  readonly version: string
  /** The built-in commands, which would hide a component of the same name. */
  readonly taken: readonly string[]
}

/** Rejects with `ERR_NODE_USAGE`. */
export async function packComponent(init: PackInit): Promise<ArchiveHead> {
  const { source, out, key: file, version, taken } = init
  if (!VERSION.test(version)) throw new UsageError('--as must be like 1.4.0 or 1.4.0-rc.1')
  const key = await readKey(file)
  // The module is imported from a copy, where it finds only what the nodes will have.
  return await inScratch(async (folder) => {
    const name = await nameOfCopy(source, folder)
    if (taken.includes(name)) throw new UsageError(`its name ${name} is that of a built-in command`)
    const unsigned = await describeFolder(folder, { kind: 'component', name, version })
    return await writeArchive(out, withSignature(unsigned, key), folder)
  })
}

/** Copies the source into a directory, and returns the name of the component that it exports. */
async function nameOfCopy(source: string, folder: string): Promise<string> {
  const entry = join(folder, ENTRY_FILE)
  try {
    const found = await stat(source)
    if (found.isFile()) await cp(source, entry, { dereference: true })
    else if (found.isDirectory() && (await stat(join(source, ENTRY_FILE))).isFile())
      await cp(source, folder, { recursive: true, dereference: true })
    else throw new Error(`it is neither a file nor a directory with ${ENTRY_FILE}`)
    const exported = (await import(pathToFileURL(entry).href)) as { component?: { name?: unknown } }
    const name = exported.component?.name
    if (typeof name !== 'string') throw new Error('it exports no component with a name')
    return name
  } catch (cause) {
    const [why] = messageOf(cause).replaceAll(`${folder}/`, '').split('\n')
    const remedy = codeOf(cause) === 'ERR_MODULE_NOT_FOUND' ? 'bundle what it imports' : undefined
    throw new UsageError(`${source} cannot be packed: ${why}`, { cause, remedy })
  }
}

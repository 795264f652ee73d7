/** Collects the files of a release. */
import { existsSync } from 'node:fs'
import { chmod, cp, open, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { UsageError } from '@mycelium/component'
import { VERSION } from '@mycelium/component/core'
import { nodeFileOf } from './programs.ts'

/** The architectures of releases, each with its `e_machine` of elf(5). */
export const ARCHITECTURES: ReadonlyMap<string, number> = new Map([
  ['x64', 62],
  ['arm64', 183],
])
const NEEDED = ['package.json', 'dist/bin.js', 'dist/cli.js', 'prebuilds']
/** An installation from git lacks some of these. */
const OPTIONAL = ['guest', 'guard', 'shim', 'fuse', 'THIRD-PARTY-NOTICES.txt']

export interface StageInit {
  /** The directory of a built `@mycelium/node`. */
  readonly from: string
  readonly version: string | undefined
  /** Each as `ARCH=PATH`. */
  readonly nodes: readonly string[]
}

/** Copies the files into a directory. Resolves to the version. Rejects with `ERR_NODE_USAGE`. */
export async function stageRelease(folder: string, init: StageInit): Promise<string> {
  const missing = NEEDED.find((path) => !existsSync(join(init.from, path)))
  if (missing !== undefined)
    throw new UsageError(`${init.from} is not a build of @mycelium/node: it has no ${missing}`)
  for (const path of [...NEEDED, ...OPTIONAL].filter((one) => existsSync(join(init.from, one))))
    await cp(join(init.from, path), join(folder, path), { recursive: true, dereference: true })
  const path = join(folder, 'package.json')
  const manifest = JSON.parse(await readFile(path, 'utf8')) as { readonly version: string }
  const version = init.version ?? manifest.version
  if (!VERSION.test(version)) throw new UsageError('--as must be like 1.4.0 or 1.4.0-rc.1')
  await writeFile(path, `${JSON.stringify({ ...manifest, version }, undefined, 2)}\n`)
  for (const text of init.nodes) await addNode(folder, text)
  return version
}

/**
 * Adds the running Node to those that the owner has named, because a machine's installed Node may
 * be too old for this program. A Node that needs the libraries of its distribution is left out.
 */
export function withOwnNode(nodes: readonly string[]): readonly string[] {
  const isNamed = nodes.some((text) => text.startsWith(`${process.arch}=`))
  const needsLibraries = Object.entries(process.config.variables).some(
    ([name, value]) => name.startsWith('node_shared') && value === true,
  )
  return isNamed || needsLibraries ? nodes : [...nodes, `${process.arch}=${process.execPath}`]
}

async function addNode(folder: string, text: string): Promise<void> {
  const [, arch = '', path = ''] = /^(\w+)=(.+)$/s.exec(text) ?? []
  const machine = ARCHITECTURES.get(arch)
  if (machine === undefined) throw new UsageError('--node must be x64=PATH or arm64=PATH')
  await using file = await open(path)
  const { buffer } = await file.read(Buffer.alloc(20))
  if (buffer.toString('latin1', 0, 4) !== '\u007FELF' || buffer.readUInt16LE(18) !== machine)
    throw new UsageError(`${path} is not a Linux program for ${arch}`)
  await cp(path, join(folder, nodeFileOf(arch)), { dereference: true })
  await chmod(join(folder, nodeFileOf(arch)), 0o755)
}

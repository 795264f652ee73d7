/** What the subcommands of `mycelium release` do. It is loaded only when one of them runs. */
import { createReadStream, existsSync } from 'node:fs'
import { chmod, mkdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { UsageError } from '@mycelium/component'
import {
  type CommandContext,
  localNodeOf,
  type NodeOptions,
  pathsOf,
  writeNewFile,
} from '@mycelium/component/cli'
import { unquoted } from '@mycelium/component/core'
import {
  createKey,
  describeFolder,
  inScratch,
  publicKeyIn,
  readArchive,
  readKey,
  unpack,
  withSignature,
  writeArchive,
} from '@mycelium/component/signed'
import { replaceFile } from '@mycelium/disk'
import { ARCHITECTURES, stageRelease, withOwnNode } from '../../releases/stage.ts'

interface PackOptions {
  readonly key: string
  readonly as?: string
  readonly from?: string
  readonly node?: readonly string[]
}

export async function key(path: string, _: object, context: CommandContext): Promise<void> {
  if (!existsSync(path)) await writeNewFile(path, async () => Buffer.from(createKey().privateKey))
  const publicKey = publicKeyIn(await readKey(path))
  context.hint(`Keep ${path} secret. Run on each machine: mycelium release trust ${publicKey}`)
  context.result('mycelium.release.key/1', { publicKey }, () => [publicKey])
}

export async function trust(
  text: string,
  options: NodeOptions,
  context: CommandContext,
): Promise<void> {
  const paths = pathsOf(options)
  const node = await localNodeOf(context)
  const [added = ''] = node.parseReleaseKeys('the key', [unquoted(text.trim())])
  const file = join(paths.configFolder, 'config.d/release-keys.yaml')
  const before = (await node.trustedKeysOf(paths)).keys
  if (!before.includes(added)) {
    const lines = node.parseReleaseKeys(file, [...before, added]).map((one) => `  - ${one}\n`)
    await mkdir(dirname(file), { recursive: true })
    await replaceFile(file, Buffer.from(`releaseKeys:\n${lines.join('')}`))
    // The daemon may run as another user.
    await chmod(file, 0o644)
  }
  const { keys } = await node.trustedKeysOf(paths)
  if (!keys.includes(added)) {
    const fix = 'add the key where mycelium config show says that releaseKeys is set'
    throw new UsageError(`another source overrides ${file}`, { remedy: fix })
  }
  context.result('mycelium.release.trust/1', { keys }, () => [
    `This machine runs what ${added} has signed, once the network approves it.`,
  ])
}

export async function pack(
  path: string,
  { key: keyPath, as, from: build, node = [] }: PackOptions,
  context: CommandContext,
): Promise<void> {
  const privateKey = await readKey(keyPath)
  const from = build ?? fileURLToPath((await localNodeOf(context)).packageUrl)
  const head = await inScratch(async (folder) => {
    const nodes = build === undefined ? withOwnNode(node) : node
    const version = await stageRelease(folder, { from, version: as, nodes })
    const unsigned = await describeFolder(folder, { kind: 'release', name: 'mycelium', version })
    return await writeArchive(path, withSignature(unsigned, privateKey), folder)
  })
  const { version, files } = head.manifest
  const architectures = [...ARCHITECTURES.keys()].filter((arch) =>
    files.some((file) => file.path.startsWith(`prebuilds/linux-${arch}/`)),
  )
  context.result('mycelium.release.pack/1', { id: head.id, version, architectures }, () => [
    `Wrote ${path}: release ${version} for ${architectures.join(' and ')}, id ${head.id}`,
  ])
}

export async function sign(
  path: string,
  options: Pick<PackOptions, 'key'>,
  context: CommandContext,
): Promise<void> {
  const privateKey = await readKey(options.key)
  const { id, manifest, signatures } = await inScratch(async (folder) => {
    await using archive = await readArchive(createReadStream(path))
    await unpack(archive, folder)
    return await writeArchive(path, withSignature(archive.head, privateKey), folder)
  })
  const keys = Object.keys(signatures)
  context.result('mycelium.release.sign/1', { id, keys }, () => [
    `${manifest.name} ${manifest.version}, id ${id}, is signed by:`,
    ...keys,
  ])
}

/** What the subcommands of `mycelium release` do. It is loaded only when one of them runs. */
import { createReadStream, existsSync } from 'node:fs'
import { chmod, mkdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { UsageError } from '@mycelium/component'
import { type CommandAction, localNodeOf, writeNewFile } from '@mycelium/component/cli'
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

export const key: CommandAction = async (_, context, [path = '']) => {
  if (!existsSync(path)) await writeNewFile(path, async () => Buffer.from(createKey().privateKey))
  const publicKey = publicKeyIn(await readKey(path))
  context.hint(`Keep ${path} secret. Run on each machine: mycelium release trust ${publicKey}`)
  context.result('mycelium.release.key/1', { publicKey }, () => [publicKey])
}

export const trust: CommandAction = async (_, context, [text = '']) => {
  const { paths } = context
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

export const pack: CommandAction<PackOptions> = async (options, context, [path = '']) => {
  const { as, from: build, node = [] } = options
  const privateKey = await readKey(options.key)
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

export const sign: CommandAction<PackOptions> = async (options, context, [path = '']) => {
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

/** Gets single files out of a project's backup. They are written with the caller's permissions. */
import { posix } from 'node:path'
import { PassThrough } from 'node:stream'
import { CallClient, UsageError } from '@mycelium/component'
import { type ActionContext, renderTable } from '@mycelium/component/cli'
import { type Caller, converse } from '@mycelium/component/conversation'
import type { AbortOptions } from '@mycelium/interface'
import { createRemoteDisk, renderSize } from '@mycelium/storage/component'
import { renderMoment } from '../../core/moment.ts'
import { openExt4 } from '../../ext4/file-tree.ts'
import type { BackupInfo, FileEntry, FileTree } from '../../types.ts'
import { SILENCE_MS_MAX } from '../constants.ts'
import { type Action, choiceOf, type Options, sourceOf } from './client.ts'

/** Where a project's guest keeps its volumes and its directory, on its data disk. */
const VOLUMES = '/docker/volumes'
const PROJECT = '/srv/project'
/** Where it keeps the deployed Compose files, and the name for that, which no volume can have. */
const ORIGINALS = '/srv/mycelium/originals'
const COMPOSE = '.compose'

interface Opened {
  readonly backup: BackupInfo
  readonly sizeBytes: number
  readonly kind: string
}

export const listFiles: Action = async (options, context, [name = '', path]) => {
  const { signal } = context
  const result = await withFiles(name, options, context, async (tree, backup) => {
    const entries =
      path === undefined
        ? await topLevelOf(tree, { signal })
        : await tree.list(await locate(tree, path, { signal }), { signal })
    return { backup, entries }
  })
  const rows = result.entries.map((one) => [
    one.kind === 'directory' ? `${one.name}/` : one.name,
    one.kind === 'file' ? renderSize(one.sizeBytes) : '',
    renderMoment(one.time),
  ])
  context.result('mycelium.backup.files/1', result, () => [
    `In the backup of ${renderMoment(result.backup.time)}:`,
    ...renderTable(['NAME', 'SIZE', 'CHANGED'], rows),
  ])
}

export const restoreFile: Action = async (options, context, [name = '']) => {
  const { file = '', to = posix.basename(file).replace(/^\.{0,2}$/, name) } = options
  const { signal } = context
  const result = await withFiles(name, options, context, async (tree, backup) => {
    return {
      backup,
      path: to,
      ...(await tree.extract(await locate(tree, file, { signal }), to, { signal })),
    }
  })
  const { fileCount, bytes, backup, skipped } = result
  context.result('mycelium.backup.restore-file/1', result, () => [
    `${to} is restored from the backup of ${renderMoment(backup.time)}: ` +
      `${fileCount} ${fileCount === 1 ? 'file' : 'files'}, ${renderSize(bytes)}.`,
    ...(skipped.length > 0
      ? [`Left out, as neither file nor link: ${skipped.slice(0, 5).join(', ')}`]
      : []),
  ])
}

async function volumesOf(tree: FileTree, options: AbortOptions): Promise<FileEntry[]> {
  return (await tree.list(VOLUMES, options)).filter(({ kind }) => kind === 'directory')
}

async function topLevelOf(tree: FileTree, options: AbortOptions): Promise<FileEntry[]> {
  const entryOf = async (path: string, name: string): Promise<FileEntry[]> =>
    (await tree.list(posix.dirname(path), options))
      .filter((one) => one.name === posix.basename(path))
      .map((one) => ({ ...one, name }))
  const hasOwn = (await entryOf(posix.dirname(ORIGINALS), '')).length > 0
  return [
    ...(await entryOf(PROJECT, '.')),
    ...(hasOwn ? await entryOf(ORIGINALS, COMPOSE) : []),
    ...(await volumesOf(tree, options)),
  ]
}

/** Maps `VOLUME/PATH` or `./PATH` to a path on the disk. A volume's project prefix is optional. */
async function locate(tree: FileTree, path: string, options: AbortOptions): Promise<string> {
  const [first = '', ...rest] = path.split('/')
  if (first === '.') return posix.join(PROJECT, posix.join('/', ...rest))
  if (first === COMPOSE) return posix.join(ORIGINALS, posix.join('/', ...rest))
  const names = (await volumesOf(tree, options)).map(({ name }) => name)
  const volume =
    names.find((one) => one === first) ?? names.find((one) => one.replace(/^[^_]*_/, '') === first)
  if (volume !== undefined) return posix.join(VOLUMES, volume, '_data', posix.join('/', ...rest))
  throw new UsageError(
    `the path must begin with ./ for the project directory, ${COMPOSE} for its Compose files, ` +
      'or with a volume: ' +
      (names.join(', ') || 'there is none'),
  )
}

/** Runs `work` on the file system in a backup, whose blocks the daemon fetches. */
async function withFiles<Result>(
  name: string,
  options: Options,
  context: ActionContext,
  work: (tree: FileTree, backup: BackupInfo) => Promise<Result>,
): Promise<Result> {
  const input = { name, ...choiceOf(options), from: await sourceOf(options, context) }
  const responses = new PassThrough({ objectMode: true })
  let working: Promise<Result> | undefined
  const use = async ({ backup, sizeBytes, kind }: Opened, caller: Caller): Promise<Result> => {
    if (kind !== 'project')
      throw new UsageError(`${name} is no project`, { remedy: 'restore all of it with --as' })
    using client = new CallClient({
      send: (bytes) => caller.send(bytes),
      receive: () => responses,
      abort: () => responses.destroy(),
    })
    const disk = createRemoteDisk({ id: name, sizeBytes, call: client.call })
    return await work(await openExt4(disk, { signal: context.signal }), backup)
  }
  const onMessage = (message: unknown, caller: Caller): void => {
    if (message instanceof Uint8Array) return void responses.write({ bytes: message })
    working = use(message as Opened, caller)
    caller.beside(working.then(() => caller.send({ type: 'end' })))
  }
  try {
    await converse(
      context.paths.socket,
      { name: 'backup.read', input },
      { signal: context.signal, onMessage, silenceMs: SILENCE_MS_MAX },
    )
    return await working!
  } finally {
    // The work removes its half-written files when its reads fail.
    responses.destroy()
    await working?.catch(() => {})
  }
}

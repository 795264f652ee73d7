/** The actions and the output of `mycelium volume`. */
import { resolve } from 'node:path'
import { NotReadyError, UsageError } from '@mycelium/component'
import {
  type CommandAction,
  type CommandContext,
  type PlainLines,
  renderDuration,
  renderTable,
  rulesIn,
} from '@mycelium/component/cli'
import { describeRules, type PlacementRules } from '@mycelium/component/core'
import type { ScrubResult } from '../core/owner/owner-state.ts'
import type { DataClass } from '../core/placement/placement.ts'
import { type EngineName, execute, type VOLUME_COMMANDS, type VolumeView } from './commands.ts'
import { parseSize, renderBehind, renderSize } from './sizes.ts'
import type { VolumeChange } from './volumes.ts'

/** The options of the `volume` subcommands that are not plain. */
interface VolumeOptions extends Omit<VolumeChange, 'rules'>, PlacementRules {
  readonly size?: string
  readonly copiesMin?: number
  readonly class?: DataClass
  readonly encrypt?: boolean
  readonly engine?: EngineName
  readonly device?: boolean
  readonly socket?: boolean
  readonly wait?: boolean
  readonly force?: boolean
}

/** What `volume mount` reports about how it prepared the file system. */
const PREPARED = {
  made: ', with a new file system',
  grown: ', and its file system has grown',
  kept: '',
  foreign: '',
}

type Action = CommandAction<VolumeOptions>

function say(context: CommandContext, verb: string, value: object, lines: readonly string[]): void {
  context.result(`mycelium.volume.${verb}/1`, value, () => lines.map((line) => context.typed(line)))
}

export const create: Action = async (options, context, [name = '']) => {
  const { size = '', copies, copiesMin, class: dataClass, encrypt, on, allow } = options
  const input = {
    name,
    sizeBytes: parseSize(size),
    copies,
    copiesMin,
    dataClass,
    encrypt,
    on,
    allow,
    rules: rulesIn(options),
    engine: options.engine,
  }
  const view = await execute('volume.create', input, context)
  // A daemon of an older release ignores the field.
  if (options.engine === 'ceph' && view.engine !== 'ceph') {
    throw new NotReadyError(`the daemon's release has no Ceph, so volume ${name} is embedded`, {
      fix: 'update and restart the daemon',
    })
  }
  for (const warning of view.warnings ?? []) context.note(`Warning: ${warning}`)
  const how = view.isEncrypted ? ', encrypted' : ''
  say(context, 'create', view, [
    `volume ${name} (${renderSize(view.sizeBytes)}${how}): ${view.message}`,
    ...(view.siteDelay ? [view.siteDelay] : []),
    `Use it: mycelium volume mount ${name} DIRECTORY`,
  ])
}

export const change: Action = async (options, context, [name = '']) => {
  const { copies, on, allow, engine } = options
  const rules = rulesIn(options)
  const isChanged = (copies ?? on ?? allow) !== undefined
  if (engine) {
    if (isChanged || rules) throw new UsageError('give --engine without other changes')
    const moved = await execute('volume.change-engine', { name, engine }, context)
    return say(context, 'change', moved, [
      `volume ${name} has the engine ${engine}: ${moved.message}`,
    ])
  }
  if (!isChanged && !rules) {
    throw new UsageError(
      'specify what to change: --copies, --on, --allow, --engine, --require, --prefer, ' +
        '--avoid or --sites',
    )
  }
  const input = { name, copies, on, allow, rules }
  const view = await execute('volume.change', input, context)
  const show = `mycelium volume show ${name}`
  const follows = `volume ${name} is changed, and its replicas will follow: ${show}`
  const ruled = [
    `rules of ${name}: ${describeRules(view.rules)}`,
    'They hold for new replicas. To apply them now: mycelium rebalance',
  ]
  say(context, 'change', view, [...(isChanged ? [follows] : []), ...(rules ? ruled : [])])
}

export const mount: Action = async (options, context, [name = '', folder]) => {
  const { device, socket, wait = false } = options
  if ([folder, device, socket].filter(Boolean).length !== 1)
    throw new UsageError('give one of a directory, --device and --socket')
  const as = folder ? { folder: resolve(folder) } : device ? 'device' : 'socket'
  const note = (line: string): void => context.note(context.typed(line))
  const { paths, signal } = context
  const mounting = await import('./mount/mount.ts')
  const { installed } = context.program?.() ?? {}
  const mounted = await mounting.mount({ name, as, wait, note, installed, paths, signal })
  if (mounted.way === 'fuse2fs')
    context.note('It is mounted by fuse2fs, which keeps no journal: a crash can damage files.')
  say(context, 'mount', { name, ...mounted }, [
    `volume ${name} is at ${mounted.at}${PREPARED[mounted.fileSystem ?? 'kept']}`,
    `When you are done: mycelium volume unmount ${name}`,
  ])
}

export const unmount: Action = async (options, context, [name = '']) => {
  const { force = false } = options
  const { paths, signal } = context
  const mounting = await import('./mount/mount.ts')
  const result = await mounting.unmount({ name, force, paths, signal })
  const how = result.isWhole ? '' : '; it was cut off, and what was not flushed may be missing'
  say(context, 'unmount', { name, ...result }, [
    `volume ${name} is ${result.wasMounted ? 'unmounted' : 'not mounted here'}${how}`,
  ])
}

type LinesOf<Name extends keyof typeof VOLUME_COMMANDS> = PlainLines<(typeof VOLUME_COMMANDS)[Name]>

export const showLines: LinesOf<'volume.show'> = (view, typed) =>
  linesOf(view).map((line) => typed(line))

export const scrubLines: LinesOf<'volume.scrub'> = (result, _, { name }) => [
  `volume ${name} is scrubbed: ${findingsOf(result)}`,
]

function findingsOf({ repairedBytes, lostBytes, damagedSnapshots = [] }: ScrubResult): string {
  const count = damagedSnapshots.length
  if (repairedBytes + lostBytes + count === 0) return 'nothing was damaged'
  const lost = lostBytes > 0 ? renderSize(lostBytes) : 'nothing'
  const snapshots = count > 0 ? `, ${count} of its snapshots damaged beyond repair` : ''
  return `${renderSize(repairedBytes)} repaired, ${lost} lost${snapshots}`
}

function linesOf(view: VolumeView): readonly string[] {
  const { scrub, belongsTo } = view
  const ago = renderDuration(Math.max(0, Date.now() - (scrub?.at ?? 0)))
  const replicas = view.copies.map((copy) => [copy.name ?? copy.node, wordsOf(copy)])
  const ofReplicas = [
    ['data path', view.dataPath],
    ['scrubbed', scrub ? `${ago} ago: ${findingsOf(scrub)}` : 'not yet'],
    ['replicas', `${view.copiesWanted} wanted, ${view.copiesMin} needed for a write`],
  ]
  const facts = renderTable(
    ['volume', belongsTo === undefined ? view.name : `${view.name}, of ${belongsTo}`],
    [
      ['state', `${view.state}: ${view.message}`],
      ['size', renderSize(view.sizeBytes)],
      ['class', `${view.dataClass}, ${view.isEncrypted ? '' : 'not '}encrypted`],
      ['used on', view.usedOn ?? 'no node'],
      ['allowed', ['full nodes', ...view.allow].join(', ')],
      ...(view.rules ? [['rules', describeRules(view.rules)]] : []),
      ...(view.siteDelay ? [['sites', view.siteDelay]] : []),
      ...(view.engine === 'ceph' ? [['engine', view.engine]] : ofReplicas),
    ],
  )
  // Only a table with a head is laid out again when the id of a former member becomes its name.
  return replicas.length > 0 ? [...facts, '', ...renderTable(['NODE', 'REPLICA'], replicas)] : facts
}

function wordsOf(copy: VolumeView['copies'][number]): string {
  const { state, isReached, isLeaving, isMissing, isUnchecked, behind, percent } = copy
  const words = [
    isMissing && state === 'stale' ? 'missing' : state,
    percent !== undefined && `${percent} %`,
    !isReached && 'unreachable',
    isUnchecked && 'not confirmed yet',
    isLeaving && 'leaving',
    copy.isIndirect && 'no direct connection',
    behind && !isMissing && renderBehind(behind),
  ]
  return words.filter(Boolean).join(', ')
}

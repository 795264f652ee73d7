/** `mycelium recover` gives an empty data directory the identity and state of a lost network. */
import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import {
  AlreadyRunningError,
  clientOf,
  codeOf,
  ConflictError,
  isAnswering,
  isRemote,
  NODE_COMMANDS,
  type Paths,
  UsageError,
  writeStateFile,
} from '@mycelium/component'
import { type CommandContext, pathsOf } from '@mycelium/component/cli'
import { BackupNotEmptyError } from '@mycelium/identity'
import { openSocket } from '@mycelium/interface/net'
import { STATE_COMMANDS } from '@mycelium/spores/component'
import { renderMoment } from '../../core/moment.ts'
import { withoutFuture } from '../schedule.ts'
import { openRepository } from '../../repository.ts'
import type { BackupInfo, StoredBackup } from '../../types.ts'
import type { BridgeRecovery } from '../bridge-target.ts'
import { NETWORK_KEY, RECOVERY_FILE } from '../constants.ts'
import { encodeHandover } from '../handover.ts'
import { hasDisk, keyOf, type Manifest, parseManifest } from '../manifest.ts'
import { MEMBERSHIP_NODES_MIN } from '../policies.ts'
import { choiceOf, loginOf, type Options, passphraseOf, targetOf } from './client.ts'

const CONNECT_MS_MAX = 5_000
/** Ends the name of the file that marks a restored identity as ours, until the handover exists. */
const BEGUN_SUFFIX = '.begun'
/** The settings that a machine has by itself, or that name its own hardware. */
const OWN_SETTINGS = ['listen', 'announce', 'nodeName']

export async function recover(
  text: string,
  { joinBridge, ...options }: Options & { readonly joinBridge?: BridgeRecovery | undefined },
  context: CommandContext,
): Promise<void> {
  const { signal, offline } = context
  const paths = pathsOf(options)
  const { until, id } = choiceOf(options)
  if (id !== undefined) throw new UsageError('--at of recover must be a date or a time')
  if (isRemote(paths.socket))
    throw new UsageError(
      'recover makes this machine a node: remove the context, or give --data-dir',
    )
  if (await isAnswering(paths.socket)) throw new AlreadyRunningError(paths.socket)
  const address = targetOf(text)
  const { tokenFile } = options
  if (address.kind !== 'bridge' && tokenFile !== undefined)
    throw new UsageError('--token-file goes with a URL of the form bridge:BRIDGE/EXPORT')
  if (address.kind === 'bridge' && joinBridge === undefined)
    throw new UsageError('this program has no bridges')
  const access = {
    url: address.url,
    login: await loginOf(text, options, context),
    passphrase: await passphraseOf(options, context),
  }
  await using tunnel =
    address.kind === 'bridge'
      ? await joinBridge?.(address, { paths, tokenFile }, context)
      : undefined
  const way = tunnel && { restServer: tunnel.restServer, login: tunnel.login }
  const { url, ...secrets } = access
  await using repository = await openRepository(url, { ...secrets, ...way, signal })
  const backups = backupsUpTo((await repository.list({ signal })).backups, until, context)
  const last = backups.findLast(({ name }) => name === NETWORK_KEY)
  if (last === undefined)
    throw new UsageError(
      `${access.url} has no backup of a network${until !== undefined ? ' up to that time' : ''}`,
    )
  const stored = await repository.open(last.id, { signal })
  const manifest = parseManifest('network', stored.manifest)
  if (!options.force) await checkSilent(manifest, signal)
  const backup = await readState(stored, manifest, context)
  const { pending, lost } = contentsOf(manifest, backups)
  const members = manifest.members.map(({ node }) => node)
  const path = join(paths.dataFolder, 'components', 'backups', RECOVERY_FILE)
  const init = { paths, signal, offline }
  const node = await restoreIdentity(manifest, path, init)
  const { policies = {} } = manifest
  const handover = { access, networkId: last.id, pending, members, policies }
  await writeStateFile(path, encodeHandover(handover, node))
  await rm(path + BEGUN_SUFFIX, { force: true })
  await tunnel?.handOver()
  await clientOf(STATE_COMMANDS)('kv.restore', { backup }, init)
  const { network, config, excluded = [] } = manifest
  const chosen = backups.filter((one) => pending.some(({ id }) => id === one.id))
  const dropsSince = Object.fromEntries(chosen.map(({ name, time }) => [name, time]))
  const restored = pending.map(({ key }) => key)
  const result = { network, time: last.time, restored, dropsSince, lost, excluded, config }
  context.result('mycelium.recover/1', result, () =>
    linesOf(result, manifest.members.find((one) => one.node === node)?.name).map((line) =>
      context.typed(line),
    ),
  )
  if (policies['membership'] === 'quorum') {
    context.note(
      'warning: one authority decides on membership again. The policy quorum is proposed once ' +
        `there are ${MEMBERSHIP_NODES_MIN} full nodes, and then needs your approval on them.`,
    )
  }
}

/** Restores the identity, unless an interrupted attempt has done so. Returns the node's id. */
async function restoreIdentity(
  { identity, members }: Manifest<'network'>,
  handoverPath: string,
  init: Pick<CommandContext, 'signal' | 'offline'> & { readonly paths: Paths },
): Promise<string> {
  const call = clientOf(NODE_COMMANDS)
  const show = async (): Promise<string> => (await call('identity.show', {}, init)).node
  if (existsSync(handoverPath)) return await show()
  const marker = handoverPath + BEGUN_SUFFIX
  const wasBegun = existsSync(marker)
  await writeStateFile(marker, '')
  try {
    await call('identity.restore', identity, init)
  } catch (error) {
    if (!wasBegun) await rm(marker)
    const own = wasBegun && codeOf(error) === BackupNotEmptyError.kind.code && (await show())
    if (!members.some(({ node }) => node === own)) throw error
  }
  return await show()
}

function backupsUpTo(
  all: readonly BackupInfo[],
  until: number | undefined,
  context: CommandContext,
): BackupInfo[] {
  if (until !== undefined) return all.filter(({ time }) => time <= until)
  const backups = [...Map.groupBy(all, ({ name }) => name).values()].flatMap((ofOne) =>
    withoutFuture(ofOne, Date.now()),
  )
  if (backups.length < all.length)
    context.note('warning: backups dated in the future are ignored. Check the clock, or give --at.')
  return backups
}

/** Refuses while a former node answers, because its data is newer than the backup. */
async function checkSilent({ members }: Manifest<'network'>, signal: AbortSignal): Promise<void> {
  const probes = members.flatMap(({ node, name = node, addresses }) =>
    addresses.map(async (address) => {
      const [, host, port] =
        /^\/(?:ip[46]|dns[46]?)\/([^/]+)\/tcp\/(\d+)(?!.*p2p-circuit)/.exec(address) ?? []
      if (host === undefined) return []
      const until = AbortSignal.any([signal, AbortSignal.timeout(CONNECT_MS_MAX)])
      return await openSocket({ host, port: Number(port) }, { signal: until }).then(
        (socket) => (socket.destroy(), [`${name} at ${host} port ${port}`]),
        () => [],
      )
    }),
  )
  const [answering] = (await Promise.all(probes)).flat()
  signal.throwIfAborted()
  if (answering === undefined) return
  throw new ConflictError(
    `a former node still answers (${answering}), and a recovery would give up its ` + 'newer data',
    { remedy: 'join new machines to it, or give --force if that is another machine' },
  )
}

async function readState(
  stored: StoredBackup,
  { stateBytes }: Manifest<'network'>,
  { signal }: CommandContext,
): Promise<string> {
  const bytes = Buffer.alloc(stored.sizeBytes)
  await stored.asVolume().read(0, bytes, { signal })
  return bytes.toString('base64', 0, stateBytes)
}

function contentsOf({ subjects }: Manifest<'network'>, backups: readonly BackupInfo[]) {
  const all = subjects.map((one) => {
    const key = keyOf(one)
    return {
      key,
      hasDisk: hasDisk(one),
      id: hasDisk(one) ? backups.findLast(({ name }) => name === key)?.id : undefined,
    }
  })
  const isLost = (one: (typeof all)[number]): boolean => one.hasDisk && one.id === undefined
  return {
    pending: all.filter((one) => !isLost(one)).map(({ key, id }) => ({ key, id })),
    lost: all.filter(isLost).map(({ key }) => key),
  }
}

interface Recovered {
  readonly network: { readonly name: string }
  readonly time: number
  readonly restored: readonly string[]
  /** The time of each restored disk's backup. */
  readonly dropsSince: Readonly<Record<string, number>>
  readonly lost: readonly string[]
  readonly excluded: readonly string[]
  readonly config: Readonly<Record<string, unknown>>
}

/** @param machine - the name of the former machine whose identity this one has */
function linesOf(result: Recovered, machine: string | undefined): string[] {
  const chosen = Object.entries(result.dropsSince)
  const { network, time, restored, lost, excluded, config } = result
  const settings = Object.entries(config).filter(([key]) => !OWN_SETTINGS.includes(key))
  return [
    `This machine has the identity and the state of ${network.name}, as of ${renderMoment(time)}.`,
    ...(machine
      ? [`In the network, it is called ${machine}, as the machine that made the backup.`]
      : []),
    ...(lost.length > 0 ? [`warning: these had no backup, and are lost: ${lost.join(', ')}`] : []),
    ...excluded.map((what) => `warning: no backup holds the ${what}, so add it again.`),
    ...chosen.map(
      ([name, since]) =>
        `${name} loses all that was written since its backup of ${renderMoment(since)}.`,
    ),
    ...(chosen.length > 0
      ? ['To lose nothing, start a former machine that still has its disk, and never this node.']
      : []),
    ...(settings.length > 0
      ? ['The former node had these settings. Put those that you still need into config.yaml:']
      : []),
    ...settings.map(([key, value]) => `  ${key}: ${JSON.stringify(value)}`),
    'Next:',
    `  1. Start the node, which restores ${restored.join(', ') || 'no disks'}: mycelium up`,
    '     As a service, with its ports open: mycelium up --systemd --open-ports',
    '  2. Follow its progress: mycelium backup',
    '  3. Join the other machines as new ones: mycelium code create',
    '  4. When all is well, turn backups on again: mycelium backup resume',
  ]
}

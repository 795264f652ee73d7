/** The commands that create, change and remove bridges. */
import { createHmac, randomUUID } from 'node:crypto'
import { ConflictError, type InputOf, UsageError } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { acceptInvitation } from '../../accept-invitation.ts'
import { createBridgeKey } from '../../keys.ts'
import { createInvitation, readToken } from '../../token.ts'
import { parseAddress } from '../addresses.ts'
import type { BridgeView, Commands, HandlersOf } from '../commands.ts'
import { BRIDGES_MAX } from '../constants.ts'
import { bridgeIn, type BridgeRecord, type LinkRecord } from '../store.ts'
import { viewOf } from '../views.ts'
import { checkFree, type HandlerDeps, WAIT_MS_MAX } from './deps.ts'

type Wanted = Pick<InputOf<Commands['bridge.accept']>, 'name' | 'kind' | 'replace'>

export function bridgeHandlers(
  deps: HandlerDeps,
): HandlersOf<'list' | 'invite' | 'accept' | 'set' | 'remove'> {
  const { store, reconciler, networkAddress } = deps
  return {
    'bridge.list': async (_, options) => {
      const views = (await store.read(options)).map(({ name }) => show(deps, name, options))
      return { bridges: await Promise.all(views) }
    },
    'bridge.invite': (input, options) => invite(deps, input, options),
    'bridge.accept': (input, options) => accept(deps, input, options),
    'bridge.set': async ({ name, kind, at }, options) => {
      if (!kind && !at) throw new UsageError('give --kind or --at')
      const change = ({ link, ...bridge }: BridgeRecord): BridgeRecord => ({
        ...bridge,
        kind: kind ?? bridge.kind,
        link: { ...link, addresses: at?.map(parseAddress) ?? link.addresses },
      })
      await store.change(name, change, options)
      return {}
    },
    'bridge.remove': async ({ name }, options) => {
      const { inviter } = bridgeIn(await store.read(options), name).link
      await store.changeAll((all) => all.filter((one) => one.name !== name), options)
      await reconciler.settle(options)
      if (inviter) await networkAddress.release([inviter.port], options)
      return {}
    },
  }
}

async function invite(
  deps: HandlerDeps,
  input: InputOf<Commands['bridge.invite']>,
  options: AbortOptions,
) {
  const { store, clock, reconciler, access } = deps
  const { name, at } = input
  const before = await store.read(options)
  const former = before.find((one) => one.name === name)?.link
  const addresses = at?.map(parseAddress) ?? (former?.inviter ? former.addresses : [])
  const [first] = addresses
  if (!first) throw new UsageError('give --at HOST:PORT, at which the other network reaches this')
  const port = input.port ?? (at ? undefined : former?.inviter?.port) ?? first.port
  const key = createBridgeKey()
  const expiresAt = Math.floor(clock.unixMs()) + input.ttlSeconds * 1_000
  const { token, invitation } = createInvitation({ key, addresses, expiresAt })
  const inviter = { port, invitation: { ...invitation } }
  const link = store.linkWith(key, { addresses, inviter })
  withLink(before, input, link)
  if (port !== former?.inviter?.port) await checkFree({ host: access.listenHost, port })
  await store.changeAll((all) => withLink(all, input, link), options)
  await reconciler.settle(options)
  const bridge = await showOnce(deps, name, 'invited', options)
  return { token, expiresAtMs: expiresAt, bridge }
}

async function accept(
  deps: HandlerDeps,
  input: InputOf<Commands['bridge.accept']>,
  options: AbortOptions,
): Promise<BridgeView> {
  const { store, seed } = deps
  const { token } = input
  const { fingerprint: peer, addresses } = readToken(token)
  // The key follows from the inviter's, so that this node can repeat an attempt that has spent it.
  const key = createHmac('sha256', seed).update(`key of a bridge\0${peer}`).digest()
  const link = store.linkWith(key, { peer, addresses: [...addresses] })
  withLink(await store.read(options), input, link)
  await acceptInvitation({ token, key }, options)
  await store.changeAll((all) => withLink(all, input, link), options)
  return await showOnce(deps, input.name, 'connected', options)
}

/** Returns the bridges with a new one, or with a new link for an existing one. Throws to refuse. */
export function withLink(
  all: readonly BridgeRecord[],
  { name, kind, replace }: Wanted,
  link: LinkRecord,
): BridgeRecord[] {
  const former = all.find((one) => one.name === name)
  const others = all.filter((one) => one !== former)
  if (former && !replace)
    throw new ConflictError(`there is a bridge ${name} already`, {
      remedy: 'add --replace for new keys',
    })
  if (!former && replace) throw new UsageError(`there is no bridge ${name} to replace`)
  if (others.length >= BRIDGES_MAX)
    throw new ConflictError(`a network has at most ${BRIDGES_MAX} bridges`, {
      remedy: 'remove one',
    })
  if (all.some((one) => one.link.fingerprint === link.peer))
    throw new UsageError('this token is of this network: the other network has to accept it')
  for (const { name: other, link: taken } of others) {
    if (link.peer !== undefined && taken.peer === link.peer)
      throw new ConflictError(`this token has made the bridge ${other} already`)
    if (link.inviter && taken.inviter?.port === link.inviter.port)
      throw new ConflictError(`the bridge ${other} has port ${link.inviter.port}: take another`)
  }
  const bridge = { name, id: randomUUID(), exports: [], imports: [], ...former }
  // A key that stays the same keeps its copies, and the memory of who has had one.
  const { peer, addresses, fingerprint } = link
  const kept = former?.link.fingerprint === fingerprint && { ...former.link, peer, addresses }
  const changed = { ...bridge, kind: kind ?? former?.kind ?? 'proxy', link: kept || link }
  return [...others, changed].sort((one, other) => (one.name < other.name ? -1 : 1))
}

async function show(deps: HandlerDeps, name: string, options: AbortOptions): Promise<BridgeView> {
  const { store, reconciler } = deps
  return await viewOf(deps, bridgeIn(store.bridges, name), reconciler.supervisors.of(name), options)
}

/** Describes a bridge once its holder runs the present key in this state, or after a time limit. */
async function showOnce(
  deps: HandlerDeps,
  name: string,
  state: 'invited' | 'connected',
  options: AbortOptions,
): Promise<BridgeView> {
  const { store, reconciler } = deps
  const isThere = async (): Promise<boolean> => {
    const report = await reconciler.supervisors
      .of(name)
      .report(options)
      .catch(() => undefined)
    const isCurrent = report?.fingerprint === store.find(name)?.link.fingerprint
    return isCurrent && (state === 'invited' || report?.isConnected === true)
  }
  await reconciler.until(isThere, { ...options, withinMs: WAIT_MS_MAX })
  return await show(deps, name, options)
}

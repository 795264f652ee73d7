/** The commands that accept what the other side exports, and use it. */
import { randomInt } from 'node:crypto'
import { isIP } from 'node:net'
import {
  type ActorOptions,
  ConflictError,
  ForbiddenError,
  type InputOf,
  NotReadyError,
  relay,
  UsageError,
} from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { internalZoneOf } from '@mycelium/lan/core'
import { formatBridgeAddress } from '../../addresses.ts'
import type { BridgeOffer } from '../../wire.ts'
import { parseAddress } from '../addresses.ts'
import type { Commands, HandlersOf } from '../commands.ts'
import { COMMANDS } from '../constants.ts'
import { findGuest } from '../guests.ts'
import { bridgeIn, type BridgeRecord, type ImportRecord } from '../store.ts'
import { importViewOf } from '../views.ts'
import { checkFree, type HandlerDeps, WAIT_MS_MAX } from './deps.ts'
import { withEntry, withoutEntry } from './entries.ts'

/** How long an import waits for an offer that a connected bridge lacks. It may be on its way. */
const OFFER_MS_MAX = 2_000
/** The internal addresses are in this /16, which no real network uses (RFC 2544). */
const INTERNAL_PREFIX = '198.19'

type Input = InputOf<Commands['bridge.import']>

export function importHandlers(deps: HandlerDeps): HandlersOf<'import' | 'unimport' | 'commands'> {
  const { store, reconciler } = deps
  return {
    'bridge.import': async (input, options) => {
      const { bridge, name } = input
      const former = bridgeIn(await store.read(options), bridge).imports.find(
        (one) => one.name === name,
      )
      if (name === COMMANDS && (input.listen !== undefined || input.projects.length > 0))
        throw new UsageError(`${COMMANDS} is used only with --context bridge:${bridge}`)
      const listen = await listenOf(deps, input, former, options)
      const record = { name, listen, internal: await internalOf(deps, input, former, options) }
      const change = (now: BridgeRecord, all: readonly BridgeRecord[]): BridgeRecord => {
        checkApart(all, bridge, record)
        return { ...now, imports: withEntry(now.imports, record, 'imports') }
      }
      await store.change(bridge, change, options)
      await reconciler.settle(options)
      return importViewOf(bridge, record)
    },
    'bridge.unimport': async ({ bridge, name }, options) => {
      const change = (now: BridgeRecord) => ({
        ...now,
        imports: withoutEntry(now.imports, name, `${bridge} has no import`),
      })
      await store.change(bridge, change, options)
      await reconciler.settle(options)
      return {}
    },
    'bridge.commands': async ({ name: bridge }, { conversation, signal }) => {
      await store.read({ signal })
      const stream = await reconciler.supervisors.connect({ bridge, name: COMMANDS }, { signal })
      await relay(conversation, stream, { signal })
      return {}
    },
  }
}

async function listenOf(
  { membership, members }: HandlerDeps,
  input: Input,
  former: ImportRecord | undefined,
  { actor }: ActorOptions,
): Promise<ImportRecord['listen']> {
  if (input.listen === undefined) {
    if (input.nodes.length > 0) throw new UsageError('--node needs --listen')
    return undefined
  }
  if (actor) throw new ForbiddenError('--listen works only on the local socket: run it on a node')
  const address = parseAddress(input.listen)
  if (!isIP(address.host)) throw new UsageError('--listen takes an IP address, as 127.0.0.1:8000')
  const self: string = membership.node
  const nodes = input.nodes.length > 0 ? [...new Set(input.nodes)] : [self]
  const stranger = nodes.find((one) => one !== self && !members().some(({ node }) => node === one))
  if (stranger !== undefined) throw new UsageError(`there is no node ${stranger}`)
  const isOwn = former?.listen?.nodes.includes(self) && former.listen.address.port === address.port
  if (nodes.includes(self) && !isOwn) await checkFree(address)
  return { nodes, address }
}

/** Returns how projects reach an import. It also checks that the other side offers it. */
async function internalOf(
  deps: HandlerDeps,
  input: Input,
  former: ImportRecord | undefined,
  options: AbortOptions,
): Promise<ImportRecord['internal']> {
  const names = [...new Set(input.projects)]
  if (names.length === 0 && input.port !== undefined) throw new UsageError('--port needs --for')
  const guests = await Promise.all(names.map((name) => findGuest(deps, { name }, options)))
  const offer = await offerOf(deps, input, options)
  if (guests.length === 0) return undefined
  const zone = internalZoneOf(deps.membership.status().network?.name ?? '')
  if (zone === `${input.bridge}.internal`)
    throw new ConflictError(`${zone} is the zone of this network: give the bridge another name`)
  const port = input.port ?? offer.port
  if (port === undefined) throw new UsageError(`${input.name} has no port of its own: give --port`)
  return { guests, address: { host: former?.internal?.address.host ?? freeHost(deps), port } }
}

/** Chooses at random, so that a cached name of a withdrawn import does not lead to the next one. */
function freeHost({ store }: HandlerDeps): string {
  const imports = store.bridges.flatMap((bridge) => bridge.imports)
  for (;;) {
    const host = `${INTERNAL_PREFIX}.${randomInt(256)}.${randomInt(1, 255)}`
    if (!imports.some(({ internal }) => internal?.address.host === host)) return host
  }
}

async function offerOf(
  { reconciler }: HandlerDeps,
  { bridge, name }: Input,
  options: AbortOptions,
): Promise<BridgeOffer> {
  const supervisor = reconciler.supervisors.of(bridge)
  const ask = () => supervisor.report(options).catch(() => undefined)
  const isConnected = async () => (await ask())?.isConnected === true
  if (!(await reconciler.until(isConnected, { ...options, withinMs: WAIT_MS_MAX })))
    throw new NotReadyError(`the bridge ${bridge} is not connected`, {
      fix: 'see mycelium bridge list',
    })
  const find = async () => (await ask())?.offers.find((one) => one.name === name)
  const isOpen = async () => (await find())?.isConnectable === true
  await reconciler.until(isOpen, { ...options, withinMs: OFFER_MS_MAX })
  const offer = await find()
  if (!offer) throw new UsageError(`${bridge} does not export ${name}: see mycelium bridge list`)
  if (offer.isConnectable) return offer
  throw new ConflictError(`${bridge} shows only the name and the health of ${name}`)
}

/** @throws {ConflictError} another import has one of the addresses of this one */
function checkApart(all: readonly BridgeRecord[], bridge: string, record: ImportRecord): void {
  const placesOf = ({ listen, internal }: ImportRecord): string[] => [
    ...(listen?.nodes.map((node) => `${formatBridgeAddress(listen.address)} on ${node}`) ?? []),
    ...(internal ? [internal.address.host] : []),
  ]
  const wanted = placesOf(record)
  for (const { name: owner, imports } of all) {
    for (const other of imports) {
      const taken = placesOf(other).find((place) => wanted.includes(place))
      if (taken !== undefined && (owner !== bridge || other.name !== record.name))
        throw new ConflictError(`the import ${other.name} of ${owner} has ${taken} already`)
    }
  }
}

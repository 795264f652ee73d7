import { X509Certificate } from 'node:crypto'
import { callerOf, type Handlers, NotReadyError, requireFullNode } from '@mycelium/component'
import { namesOfNodes } from '@mycelium/component/core'
import type { AbortOptions } from '@mycelium/interface'
import type { LAN_COMMANDS } from '@mycelium/lan'
import { PAGE_KEY } from '../constants.ts'
import type { PAGE_COMMANDS, PageView } from './commands.ts'
import type { Context } from './context.ts'
import { SHARED_PORTS } from './listener.ts'
import type { Reconciler } from './reconciler.ts'
import type { PageStore } from './store.ts'

/** The service under which each full node offers its URLs. */
export const SERVICE = 'mycelium-page'
/** How long `page on` waits for the listener, and then for the shared address. */
const READY_MS_MAX = 12_000

interface Deps extends Context {
  readonly store: PageStore
  readonly reconciler: Reconciler
}

export function pageHandlers(deps: Deps): Handlers<typeof PAGE_COMMANDS> {
  const { store, access, askState, networkAddress } = deps
  const isOn = async (options: AbortOptions): Promise<boolean> =>
    // The cached record lets an open page go on without a majority.
    store.values.length > 0 || (await askState(() => store.read(PAGE_KEY, options))) !== undefined
  const onFullNode = <Result>(work: () => Promise<Result>): Promise<Result> => {
    requireFullNode(deps, 'manage the page')
    return askState(work)
  }
  const withCode = async (person: string | undefined, options: AbortOptions): Promise<PageView> => {
    const code = await (await access.logins()).createCode(person, options)
    return { ...viewOf(deps, true), code }
  }
  return {
    'page.show': async (_, options) => viewOf(deps, await isOn(options)),
    'page.on': (_, options) =>
      onFullNode(async () => {
        await switchOn(deps, options)
        return await withCode(undefined, options)
      }),
    'page.invite': ({ name }, options) =>
      onFullNode(async () => {
        if (await isOn(options)) return await withCode(name, options)
        throw new NotReadyError('the web page is off', { fix: 'mycelium page on' })
      }),
    'page.off': (_, options) =>
      onFullNode(async () => {
        await store.update(PAGE_KEY, () => ({ value: undefined }), options)
        await networkAddress.release(SHARED_PORTS, options)
        return viewOf(deps, false)
      }),
    'page.passkeys': async (_, options) => {
      const logins = await access.logins()
      const { passkeys = [] } = await askState(() => logins.personOf(options.actor, options))
      return { passkeys: passkeys.map(({ id, origin, addedAtMs }) => ({ id, origin, addedAtMs })) }
    },
    'page.credentials': async (change, options) => {
      await (await access.logins()).change(options.actor, change, options)
      return {}
    },
  }
}

/** Writes the record, and waits until the page can be opened. */
async function switchOn(deps: Deps, options: AbortOptions): Promise<void> {
  const { store, access, reconciler, call } = deps
  await access.authority.ensure(options)
  const empty = { version: 1, certificates: {} } as const
  await store.update(PAGE_KEY, (now) => ({ value: now ?? empty, isUnchanged: !!now }), options)
  const wait = { ...options, withinMs: READY_MS_MAX }
  await reconciler.loop.until(() => reconciler.urls.length + reconciler.faults.length > 0, wait)
  const [fault] = reconciler.faults
  if (fault) throw new NotReadyError(fault.message, fault)
  const { range } = await callerOf<typeof LAN_COMMANDS>({ call })('house.list', {}, options)
  if (range !== undefined && range !== 'own')
    await reconciler.loop.until(() => reconciler.isShared, wait)
}

function viewOf(deps: Deps, isOn: boolean): PageView {
  const { membership, directory, reconciler } = deps
  const { name: network = '', authorities = [] } = membership.status().network ?? {}
  const names = Object.fromEntries(deps.shownNames?.() ?? namesOfNodes(deps.members()))
  const common = { isOn, network, node: membership.node, names }
  if (!isOn) return { ...common, sharedUrls: [], machines: [] }
  const { address, name, lack, remedy } = deps.networkAddress.current()
  const { certificate } = deps.access.authority
  // Any member can make an offer, so only those of full nodes count.
  const others = directory
    .offersOf(SERVICE)
    .filter(({ node, isReached }) => isReached && node !== membership.node)
    .filter(({ node }) => authorities.includes(node))
    .map(({ node, details }) => ({ node, urls: [...(details?.['urls'] ?? [])] }))
  const machines = [{ node: membership.node, urls: reconciler.urls }, ...others]
  return {
    ...common,
    sharedUrls: address === undefined ? [] : [`https://${address}`, `https://${name}`],
    sharedLack: lack,
    sharedRemedy: remedy,
    machines: machines.filter(({ urls }) => urls.length > 0),
    fingerprint: certificate && new X509Certificate(certificate).fingerprint256,
  }
}

/**
 * Targets across a bridge. The bridges are a higher layer, so this component reaches them only by
 * the command `bridge.tunnel`, and `recover` by the {@link BridgeRecovery} that it is given.
 */
import { NotReadyError, type Paths } from '@mycelium/component'
import type { CommandContext } from '@mycelium/component/cli'
import type { AbortOptions } from '@mycelium/interface'
import { signalOnly } from '@mycelium/interface/arguments'
import { openFileStore, type PlaceLogin } from '@mycelium/places'
import { BRIDGE_SCHEME } from '../constants.ts'
import { Target } from '../target.ts'
import { type BridgeAddress, bridgeAddressOf } from './address.ts'
import { storeUsage, type StoreUsage } from './commands.ts'

/** A local server of restic's REST protocol that leads to a store across a bridge. */
export interface StoreTunnel {
  readonly restServer: string
  readonly login: PlaceLogin
}

/** Joins a bridge for `recover`, on a machine that has neither a daemon nor an identity. */
export type BridgeRecovery = (
  store: Pick<BridgeAddress, 'bridge' | 'name'>,
  init: { readonly paths: Paths; readonly tokenFile: string | undefined },
  context: CommandContext,
) => Promise<RecoveryTunnel>

export interface RecoveryTunnel extends StoreTunnel, AsyncDisposable {
  /** Makes the daemon take this bridge over at its next start. */
  handOver(): Promise<void>
}

interface Deps {
  readonly call: (name: never, input: never, options: AbortOptions) => Promise<unknown>
}

export const isAcrossBridge = (url: string): boolean => url.startsWith(BRIDGE_SCHEME)

/**
 * Returns the way to a target across a bridge, and undefined for any other target. With `accept`,
 * it imports the store if that has not been done.
 */
export async function tunnelTo(
  { call }: Deps,
  url: string,
  { signal, accept }: AbortOptions & { readonly accept?: boolean },
): Promise<StoreTunnel | undefined> {
  if (!isAcrossBridge(url)) return undefined
  const { bridge, name } = bridgeAddressOf(url)
  // SAFETY: the bridges' handler returns this type, which it imports from here.
  const open = call as (name: string, input: object, options: object) => Promise<StoreTunnel>
  return await open('bridge.tunnel', { bridge, name, accept }, { signal })
}

/** Asks a store across a bridge how full it is. Returns undefined for any other target. */
export async function readUsage(
  deps: Deps,
  url: string,
  options: AbortOptions,
): Promise<StoreUsage | undefined> {
  const tunnel = await tunnelTo(deps, url, options)
  if (tunnel === undefined) return undefined
  await using store = openFileStore(url, tunnel)
  const bytes = await new Target(store).read('usage', signalOnly(options), {
    offset: 0,
    length: 1_024,
  })
  try {
    return storeUsage.parse(JSON.parse(String(bytes)))
  } catch (cause) {
    throw new NotReadyError(`${url} is no backup store`, { cause })
  }
}

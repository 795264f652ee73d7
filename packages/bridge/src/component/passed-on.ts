/** Finds the exported services of this node that would pass an import on to a third network. */
import { networkInterfaces } from 'node:os'
import { callerOf, type NodeCommands, type NodeContext } from '@mycelium/component'
import { parseService } from '@mycelium/endpoints/component'
import type { BridgeAddress } from '../addresses.ts'
import type { BridgeRecord } from './store.ts'

const ANY: readonly string[] = ['0.0.0.0', '::']

/** Returns the entries of this node's setting `services`. They change only with a restart. */
export async function readServices(context: Pick<NodeContext, 'call'>): Promise<string[]> {
  const { values } = await callerOf<NodeCommands>(context)('config.show', {}, {})
  // SAFETY: the setting is a list of texts.
  return (values.find(({ key }) => key === 'services')?.value ?? []) as string[]
}

/** Returns the name of an exported service that leads to this local address, if there is one. */
export function serviceLeadingTo(
  listen: BridgeAddress,
  services: readonly string[],
  bridges: readonly Pick<BridgeRecord, 'exports'>[],
): string | undefined {
  const targets = bridges.flatMap(({ exports }) => exports.map(({ target }) => target))
  return services
    .flatMap((text) => parseService(text) ?? [])
    .filter(({ service }) =>
      targets.some((one) => one.type === 'service' && one.service === service),
    )
    .find(
      ({ target }) => 'port' in target && target.port === listen.port && reaches(target, listen),
    )?.service
}

function reaches({ host }: BridgeAddress, listen: BridgeAddress): boolean {
  const isLoopback = (one: string): boolean => /^(?:127\.|::1$|localhost$)/.test(one)
  if (host === listen.host) return true
  if (!ANY.includes(listen.host)) return host === 'localhost' && isLoopback(listen.host)
  const own = Object.values(networkInterfaces()).flat()
  return isLoopback(host) || own.some((one) => one?.address === host)
}

import { join } from 'node:path'
import {
  ConflictError,
  type DevInit,
  type DevPart,
  readStateFile,
  writeStateFile,
} from '@mycelium/component'
import { probeQemu } from '@mycelium/endophyte'
import { checkApart, checkWay, takeDevGateway } from '@mycelium/lan'
import type { VmsShape } from './settings.ts'

/** The file in the data directory that stores the gateway's address. */
const GATEWAY_FILE = 'dev-gateway'

/** The first command that a dev network suggests. */
export const FIRST_VM = [
  'mycelium vm create cache --image redis',
  'a Redis server in a VM',
] as const

/** Sets up a gateway for a dev network, if this machine supports one. */
export async function prepareDev({
  config,
  sources,
  keptIn,
  signal,
}: DevInit<VmsShape>): Promise<DevPart> {
  await using opened = new AsyncDisposableStack()
  const isGiven = sources.gateway === '--gateway'
  let gateway: string | undefined
  let lack: string | undefined
  if (config.vms && !isGiven && !isFree(config.gateway)) {
    try {
      checkWay()
      gateway = await takeGateway(opened, keptIn)
    } catch (error) {
      // After any error the dev network still starts, since it is useful without VMs.
      lack = `VMs have no network: ${(error as Error).message}. Then run this command again`
    }
  }
  // The daemon reports why QEMU is unusable.
  const hasQemu = await probeQemu({ signal }).then(
    () => true,
    () => false,
  )
  const hasVms = config.vms && hasQemu && lack === undefined
  const ends = opened.move()
  return {
    values: { gateway },
    lack,
    steps: hasVms ? [FIRST_VM] : [],
    [Symbol.asyncDispose]: () => ends.disposeAsync(),
  }
}

/**
 * Reserves a subnet. A persistent dev network gets its previous one if that is free, since its VMs
 * are in it.
 */
async function takeGateway(opened: AsyncDisposableStack, dataDir?: string): Promise<string> {
  if (dataDir === undefined) return opened.use(await takeDevGateway()).address
  const file = join(dataDir, GATEWAY_FILE)
  const before = (await readStateFile(file)) ?? new Uint8Array()
  const { address } = opened.use(await takeDevGateway(Buffer.from(before).toString()))
  await writeStateFile(file, address)
  return address
}

/**
 * Returns true if the configured gateway's subnet is free. Another node on this machine may be
 * using it.
 */
function isFree(gateway: string): boolean {
  if (gateway === '') return false
  try {
    checkApart(gateway)
    return true
  } catch (error) {
    if (error instanceof ConflictError) return false
    throw error
  }
}

import { join } from 'node:path'
import {
  ConflictError,
  type DevInit,
  type DevPart,
  readStateFile,
  writeStateFile,
} from '@mycelium/component'
import { probeQemu } from '@mycelium/endophyte'
import { AsyncDisposableStack } from '@mycelium/interface/disposal'
import { takeDevGateway } from './dev-gateway.ts'
import { checkApart, checkWay } from './gateway/uplink.ts'
import type { VmsShape } from './settings.ts'

/** In the data folder. */
const GATEWAY_FILE = 'dev-gateway'

/** What a dev network proposes. */
export const FIRST_VM = [
  'mycelium vm create cache --image redis',
  'a Redis server in a VM',
] as const

/** Gives a dev network a way to its VMs, as far as this machine has one. */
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
      // Whatever it is: the network is of use without VMs too.
      lack = `VMs have no network: ${(error as Error).message}. Then start this anew`
    }
  }
  // What it lacks the daemon says.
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

/** A network that is kept has the same one again, if that is free: its VMs are there. */
async function takeGateway(opened: AsyncDisposableStack, dataDir?: string): Promise<string> {
  if (dataDir === undefined) return opened.use(await takeDevGateway()).address
  const file = join(dataDir, GATEWAY_FILE)
  const before = (await readStateFile(file)) ?? new Uint8Array()
  const { address } = opened.use(await takeDevGateway(Buffer.from(before).toString()))
  await writeStateFile(file, address)
  return address
}

/** Whether a gateway that is configured, perhaps for another node here, can have its network. */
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

/** A real gateway for the hosts of a role test. */
import { createGateway, type Segment } from '@mycelium/gateway'
import { createSystemRandom } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { createUnixChannels } from '@mycelium/rhizomorph'
import { onTestFinished } from 'vitest'
import { frameOf, GUEST_NETWORK, numbersIn } from './number-frames.ts'
import { makeRoleWorld, type RoleWorld, VM } from './role-kit.ts'

const GATEWAY = 'gateway' as NodeId

/** A fake of the network outside the gateway. */
export class Outside implements Segment {
  readonly seen: number[] = []
  #deliver: (frames: Uint8Array) => void = () => {}

  send(frames: Uint8Array): void {
    this.seen.push(...numbersIn(frames))
  }

  receive(deliver: (frames: Uint8Array) => void): void {
    this.#deliver = deliver
  }

  close(): void {
    this.#deliver = () => {}
  }

  arrive(...numbers: readonly number[]): void {
    this.bring(Buffer.concat(numbers.map(frameOf)))
  }

  bring(frames: Uint8Array): void {
    this.#deliver(frames)
  }
}

export async function makeNetwork(): Promise<{
  readonly world: RoleWorld
  readonly outside: Outside
}> {
  const world = await makeRoleWorld()
  const { clock, folder } = world
  const channels = createUnixChannels(
    { clock, random: createSystemRandom() },
    { local: GATEWAY, folder },
  )
  await channels.start()
  const outside = new Outside()
  const vms = [{ vm: VM, ...GUEST_NETWORK }]
  const gateway = createGateway({ channels, segment: outside, clock }, { vms })
  await gateway.start()
  onTestFinished(async () => {
    await gateway.stop()
    await channels.stop()
  })
  world.gateway = GATEWAY
  return { world, outside }
}

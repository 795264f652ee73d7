/** Stands in for the guests of a network, their gateway, and the network's own address. */
import type { Duplex } from 'node:stream'
import { type Component, defineComponent } from '@mycelium/component'
import { NETWORK_ADDRESS_SERVICE } from '@mycelium/lan'
import { VMS_SERVICE } from '@mycelium/vms'
import * as z from 'zod'
import { streamPair } from '../../src/component/stream-pair.ts'

type Resolver = (query: { name: string; asker: string }) => readonly string[] | undefined

export const ADDRESSES = { photos: '127.0.0.11', till: '127.0.0.12' }

export class Guests {
  /** Each guest echoes what it gets at any port. */
  definitions = [
    { name: 'photos', network: {}, privatePorts: [2375], gateways: [] },
    { name: 'till', namespace: 'shop', network: {}, gateways: [] },
  ]
  hasInterface = true
  /** The target of the network's own backups. */
  backupUrl = 'file:///mnt/nas'
  /** Why the backups cannot be shown, if that is so. */
  backupFailure: Error | undefined
  resolve: Resolver = () => undefined
  redirects: readonly { localPort: number; vms: readonly string[] }[] = []

  get components(): Component[] {
    const show = { summary: 'Show the settings', authority: 'read', where: 'daemon' } as const
    const command = { ...show, input: z.object({}), output: z.looseObject({}) }
    const networkAddress = {
      serve: () => ({ [Symbol.asyncDispose]: async () => {} }),
      current: () => ({}),
      release: async () => {},
    }
    return [
      defineComponent({
        name: VMS_SERVICE.name,
        commands: { 'config.show': command, 'backup.show': command },
        load: async () => () => ({
          handlers: {
            'config.show': () => ({ values: [] }),
            'backup.show': () => {
              if (this.backupFailure) throw this.backupFailure
              return { target: { url: this.backupUrl } }
            },
          },
          provides: { vms: createVms(this), connectVmPort: connectEcho },
        }),
      }),
      defineComponent({
        name: NETWORK_ADDRESS_SERVICE.name,
        load: async () => () => ({ handlers: {}, provides: { networkAddress } }),
      }),
    ]
  }
}

async function connectEcho(): Promise<Duplex> {
  const [near, far] = streamPair()
  far.on('error', () => {}).pipe(far)
  return near
}

function createVms(guests: Guests): object {
  const gateway = {
    address: '127.0.0.1/8',
    get hasInterface() {
      return guests.hasInterface
    },
    get guests() {
      const addresses: Readonly<Record<string, string>> = ADDRESSES
      return guests.definitions.map((one) => ({ definition: one, address: addresses[one.name] }))
    },
    names: { add: (resolve: Resolver) => void (guests.resolve = resolve) },
    redirect: (all: Guests['redirects']) => void (guests.redirects = all),
  }
  const definitions = {
    get all() {
      return guests.definitions
    },
    find: async (name: string) => guests.definitions.find((one) => one.name === name),
  }
  return { own: { gateway }, areKnown: true, definitions }
}

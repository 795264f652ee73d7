/** Three daemons in this process, with the image of a small guest. */
import type { ResultOf } from '@mycelium/component'
import {
  guestKernelArguments,
  hostArchitecture,
  openImageStore,
  prepareGuestImage,
} from '@mycelium/images'
import type { VM_COMMANDS } from '@mycelium/vms'
import type { Daemon } from '../../packages/node/src/daemon/daemon.ts'
import { must, type Place, untilNamed } from '../../packages/node/test/commands-kit.ts'

export const PATIENCE = { timeout: 150_000, interval: 100 }
export const SMALL_GUEST = '--image small --memory 96 --no-network --accelerator tcg --ttl 30000'

/** Starts ann, bob and cat. */
export async function startNetwork(place: Place): Promise<Daemon[]> {
  const at = (name: string): string[] => ['--data-dir', place.path(name)]
  await must('init', '--name', 'garden', ...at('ann'))
  const load = { memoryMebibytes: 8, pagesPerTick: 5 }
  const kernelArguments = guestKernelArguments(hostArchitecture(), load)
  const kernel = { ...(await prepareGuestImage()), kernelArguments }
  const diskPath = place.put('disk', Buffer.alloc(2 ** 20))
  const store = await openImageStore({ folder: place.path('ann/images') })
  await store.importImage('small', { format: 'raw', diskPath, kernel })
  await store.stop()
  const daemons = [await place.start('ann', { nodeName: 'ann' })]
  for (const nodeName of ['bob', 'cat']) {
    const token = place.put('token', await must('token', 'create', ...at('ann')))
    await must('join', '--token-file', token, ...at(nodeName))
    daemons.push(await place.start(nodeName, { nodeName }))
  }
  await untilNamed(...daemons)
  return daemons
}

/** Returns a function that says where a VM runs, and which standbys are in sync. */
export function layoutReader(
  daemons: readonly Daemon[],
  run: (line: string) => Promise<string>,
): (name: string) => Promise<string> {
  const names = new Map<string, unknown>(daemons.map(({ status }) => [status.node, status.name]))
  const named = (nodes: readonly (string | undefined)[]): string =>
    nodes.map((node) => names.get(node ?? '')).join()
  return async (name) => {
    const shown = await run(`vm show ${name} -o json`)
    const { vm } = JSON.parse(shown) as ResultOf<(typeof VM_COMMANDS)['vm.show']>
    return `on ${named([vm.node])}, in sync ${named(vm.protectedBy)}, ${vm.hosts.length} hosts`
  }
}

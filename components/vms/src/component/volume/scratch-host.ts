/** Keeps an interrupted change from `restart` from booting the VM without its scratch disk. */
import { NotReadyError } from '@mycelium/component'
import type { VmDefinition } from '../definition.ts'
import type { Placement } from '../placement/placement.ts'

/** Returns true while an attempt is in progress whose volumes only the first host has. */
export function needsScratchHost({ survive, conversion }: VmDefinition): boolean {
  return survive === 'restart' && conversion !== undefined
}

/** @throws {NotReadyError} if the VM needs its first host, and that is unreachable */
export async function checkScratchHost(placement: Placement, vm: VmDefinition): Promise<void> {
  if (!needsScratchHost(vm)) return
  const reached = await placement.hosts(vm)
  if (!reached.some(({ node }) => node === vm.hosts[0])) throw scratchHostAway(vm)
}

export function scratchHostAway({ name, hosts }: VmDefinition, cause?: unknown): NotReadyError {
  return new NotReadyError(
    `${name} stays stopped, because its change of --survive is unfinished, and its volumes are ` +
      `on ${hosts[0]}, which is unreachable`,
    {
      fix:
        'start that machine, and deploy again. To boot elsewhere with empty volumes: ' +
        `mycelium stop ${name}, and then mycelium start ${name}`,
      cause,
    },
  )
}

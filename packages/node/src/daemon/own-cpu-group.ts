/**
 * Gives a node that runs at a terminal what the unit gives the service: a CPU cgroup that outweighs
 * other programs, and in which the daemon outranks its guests (ADR 150).
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Logger } from '@mycelium/interface'
import { createCpuGroup, removeCpuGroup } from '@mycelium/interface/cpu-group'
import { messageOf } from '@mycelium/interface/errors'
import { guestNice } from '@mycelium/interface/system'

/** The name is fixed, so that a daemon joins the guests that have outlived the previous one. */
const NAME = 'mycelium-node'
/** This is nine times the weight of another program, and so close to the unit's `CPUWeight`. */
const NICE = -10

/**
 * Moves this process into the group, unless it is in such a group already. Disposal moves it back,
 * and removes the group if nothing else runs in it.
 */
export function enterOwnCpuGroup(logger: Logger): Disposable | undefined {
  if (guestNice() > 0) return undefined
  try {
    const { folder } = createCpuGroup(NAME, NICE)
    moveTo(folder)
    return {
      [Symbol.dispose]: () => {
        moveTo(join(folder, '..'))
        removeCpuGroup(folder)
      },
    }
  } catch (error) {
    const why =
      `This node has no CPU cgroup of its own (${messageOf(error)}). If the machine runs short ` +
      'of CPU time, it may lose its guests to another host. The systemd service prevents that.'
    logger.log('warn', 'no CPU cgroup', { why })
    return undefined
  }
}

function moveTo(folder: string): void {
  writeFileSync(join(folder, 'cgroup.procs'), `${process.pid}`)
}

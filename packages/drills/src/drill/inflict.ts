import type { CommandResult } from '../node-client.ts'
import type { DrillNode } from './drill-node.ts'
import type { Death } from './failover-options.ts'
import { sendIfAlive } from './wire.ts'

type Shown = CommandResult<'vm.show'>

export interface Target {
  readonly victim: DrillNode
  /** What it says of the VM. */
  readonly shown: Shown
  /** Survives, and gives commands. */
  readonly asker: DrillNode
}

/** @returns what brings the machine back */
export async function inflict(
  how: Death,
  { victim, shown, asker }: Target,
): Promise<() => Promise<void>> {
  const start = (): Promise<void> => Promise.resolve(victim.up())
  switch (how) {
    case 'host':
    case 'backup':
    case 'both':
      killHost(shown)
      return () => Promise.resolve()
    case 'node': {
      const killed = victim.killDaemon()
      killHost(shown)
      await killed
      return start
    }
    case 'daemon':
      await victim.killDaemon()
      return start
    case 'plug':
    case 'loss':
      await victim.pullPlug()
      return () => victim.restorePower()
    case 'machine':
      await victim.failMachine()
      return start
    case 'freeze':
      victim.freezeMachine(true)
      return () => Promise.resolve(victim.freezeMachine(false))
    case 'move':
      await asker.command('vm.migrate', { name: shown.vm.name })
      return () => Promise.resolve()
    case 'failover':
      await asker.command('vm.failover', { name: shown.vm.name })
      return () => Promise.resolve()
    case 'cut':
      await victim.setConnected(false)
      return () => victim.setConnected(true)
    case 'mute':
      await victim.setHeard(false)
      return () => victim.setHeard(true)
  }
}

export function killHost({ here }: Shown): void {
  // QEMU may be gone by then: its guard does not wait.
  for (const pid of [here?.pid, here?.qemuPid]) if (pid) sendIfAlive(pid, 'SIGKILL')
}

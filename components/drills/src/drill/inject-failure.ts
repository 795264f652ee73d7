import type { CommandResult } from '../node-client.ts'
import type { DrillNode } from './drill-node.ts'
import type { Death } from './failover-options.ts'
import { sendIfAlive } from './wire.ts'

type Shown = CommandResult<'vm.show'>

export interface Target {
  readonly victim: DrillNode
  /** The victim's `vm show` result. */
  readonly shown: Shown
  /** A surviving node through which commands are sent. */
  readonly asker: DrillNode
  /** The VM's hosts, for a failure that hits them all. @default the victim */
  readonly hosts?: readonly DrillNode[]
}

/** Injects a failure, and returns the function that undoes it. */
export async function injectFailure(
  how: Death,
  { victim, shown, asker, hosts = [victim] }: Target,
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
    case 'switch': {
      const setAll = async (isConnected: boolean): Promise<void> => {
        await Promise.all([asker, ...hosts].map((node) => node.setConnected(isConnected)))
      }
      await setAll(false)
      return () => setAll(true)
    }
    case 'voters':
      await Promise.all(hosts.map((node) => node.killDaemon()))
      return () => Promise.resolve(hosts.forEach((node) => node.up()))
  }
}

export function killHost({ here }: Shown): void {
  // The guard may already have killed QEMU.
  for (const pid of [here?.pid, here?.qemuPid]) if (pid) sendIfAlive(pid, 'SIGKILL')
}

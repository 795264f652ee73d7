/** Runs drills in their own PID namespace, so that no process can outlive them. */
import { spawnSync } from 'node:child_process'
import { addAbortListener } from 'node:events'
import { NotReadyError } from '@mycelium/component'
import { probeQemu } from '@mycelium/endophyte'
import { embed } from '@mycelium/interface/embed'
import { makeImage } from '@mycelium/vms'
import { Child, ownProgram } from '../demo/child.ts'
import { createDemoFolder, sweepDemoFolders } from '../demo/folder.ts'
import type { BackupDrillInit } from './backup/drill.ts'
import type { BackupReport } from './backup/report.ts'
import type { FailoverInit } from './failover-options.ts'
import type { FailoverReport } from './failover-report.ts'
import type { FailoverDeps } from './failover.ts'
import { thawAtEnd } from './health/loop-disk.ts'
import { type HealthDrillInit, needsVm } from './health/options.ts'
import type { HealthReport } from './health/report.ts'
import type { SoakDrillInit, UpgradeDrillInit } from './maintenance/options.ts'
import type { MaintenanceReport, SoakReport } from './maintenance/report.ts'
import type { MajorityReport } from './majority-report.ts'
import type { MajorityInit } from './majority.ts'
import type { PairDrillInit } from './pair-options.ts'
import type { PairReport } from './pair-report.ts'
import type { ProcessDrillInit } from './process/options.ts'
import type { ProcessDrillReport } from './process/report.ts'
import type { ProjectDrillInit } from './project/options.ts'
import type { ProjectReport } from './project/report.ts'
import { prepareShop } from './project/shop.ts'
import type { RebalanceReport } from './rebalance-report.ts'
import type { RebalanceInit } from './rebalance.ts'
import type { RebootReport } from './reboot-report.ts'
import type { RebootInit } from './reboot.ts'
import type { ServiceReport } from './service-report.ts'
import type { ServiceDrillInit } from './service.ts'
import { VM_IMAGES } from './vm-images.ts'
import type { VolumeDrillInit } from './volume-options.ts'
import type { VolumeReport } from './volume-report.ts'
import type { WeekDrillInit } from './week/options.ts'
import { prepareWeek } from './week/project.ts'
import type { WeekReport } from './week/report.ts'
import { prepareSickness } from './week/sickness.ts'

/** The options and the report of each drill. */
export interface ContainedDrills {
  readonly backup: { readonly init: BackupDrillInit; readonly report: BackupReport }
  readonly failover: { readonly init: FailoverInit; readonly report: FailoverReport }
  readonly health: { readonly init: HealthDrillInit; readonly report: HealthReport }
  readonly majority: { readonly init: MajorityInit; readonly report: MajorityReport }
  readonly pair: { readonly init: PairDrillInit; readonly report: PairReport }
  readonly process: { readonly init: ProcessDrillInit; readonly report: ProcessDrillReport }
  readonly project: { readonly init: ProjectDrillInit; readonly report: ProjectReport }
  readonly rebalance: { readonly init: RebalanceInit; readonly report: RebalanceReport }
  readonly reboot: { readonly init: RebootInit; readonly report: RebootReport }
  readonly service: { readonly init: ServiceDrillInit; readonly report: ServiceReport }
  readonly soak: { readonly init: SoakDrillInit; readonly report: SoakReport }
  readonly upgrade: { readonly init: UpgradeDrillInit; readonly report: MaintenanceReport }
  readonly volume: { readonly init: VolumeDrillInit; readonly report: VolumeReport }
  readonly week: { readonly init: WeekDrillInit; readonly report: WeekReport }
}

type Name = keyof ContainedDrills

export type ContainedCommand = {
  readonly [Drill in Name]: {
    readonly drill: Drill
    readonly folder: string
    readonly init: ContainedDrills[Drill]['init']
  }
}[Name]

export type ContainedEvent<Drill extends Name = Name> =
  | { readonly type: 'note' | 'show'; readonly text: string }
  | { readonly type: 'report'; readonly report: ContainedDrills[Drill]['report'] }
  | { readonly type: 'failed'; readonly code: string; readonly message: string }

/**
 * VM host processes outlive their daemons. In a PID namespace, however, every process ends when the
 * first one does.
 */
const CONTAINER = ['unshare', '--pid', '--fork', '--kill-child', '--mount-proc']
/** The variant that needs no root. */
const CONTAINER_OF_USER = [...CONTAINER, '--user', '--map-root-user', '--net']
const INIT = ['sh', '-c', embed('./init.sh', import.meta.url), 'sh']
const TRIAL = embed('./check-network.sh', import.meta.url)

function container(): readonly string[] {
  return process.geteuid?.() === 0 ? CONTAINER : CONTAINER_OF_USER
}

function needsImage(command: ContainedCommand): boolean {
  if (command.drill === 'backup') return command.init.project === true
  if (command.drill === 'soak' || command.drill === 'upgrade') return command.init.guest
  return command.drill !== 'health' || needsVm(command.init)
}

/** Explains why no test network can be created here. Returns '' if one can. */
export function whyNotContained(): string {
  const [program = '', ...args] = container()
  const line = [...args, 'sh', '-c', TRIAL]
  const { status, stderr, error } = spawnSync(program, line, { encoding: 'utf8' })
  if (status === 0) return ''
  if (error) return error.message
  return stderr.trim().split('\n').at(-1) || '/dev/net/tun is not open to this user'
}

/**
 * Runs a drill in its own directory and namespaces, so that nothing outlives this process. Its VM's
 * image is prepared first. Rejects like the drill and `makeImage`, and with `ERR_NODE_NOT_READY` if
 * no test network can be created.
 */
export async function drillContained<Drill extends Name>(
  drill: Drill,
  init: ContainedDrills[Drill]['init'],
  { signal, note, show }: Pick<FailoverDeps, 'signal' | 'note' | 'show'>,
): Promise<ContainedDrills[Drill]['report']> {
  signal.throwIfAborted()
  await sweepDemoFolders()
  await using folder = await createDemoFolder()
  await using sickness = drill === 'week' ? prepareSickness(init as WeekDrillInit, note) : undefined
  const command = { drill, folder: folder.path, init: sickness?.init ?? init } as ContainedCommand
  const image = needsImage(command) ? VM_IMAGES[drill] : undefined
  if (image !== undefined) await probeQemu({ signal })
  const why = whyNotContained()
  if (why !== '') {
    throw new NotReadyError(`cannot create a test network: ${why}`, {
      fix: 'run it as root, or test only memory replication: mycelium drill memory',
    })
  }
  if (drill === 'week') await prepareWeek({ signal, onProgress: note })
  else if (image === 'compose') await prepareShop({ signal, onProgress: note })
  else if (image !== undefined) await makeImage(image, { signal, onProgress: note })
  await using _thaw = drill === 'health' ? thawAtEnd(folder.path) : undefined
  const { promise, resolve, reject } = Promise.withResolvers<ContainedDrills[Drill]['report']>()
  const child = new Child<ContainedCommand, ContainedEvent<Drill>>(
    ['contained-drill'],
    (event) => {
      switch (event.type) {
        case 'note':
          return note(event.text)
        case 'show':
          return show(event.text)
        case 'report':
          return resolve(event.report)
        case 'failed':
          return reject(Object.assign(new Error(event.message), { code: event.code }))
      }
    },
    { ...ownProgram(), prefix: [...container(), ...INIT] },
  )
  using _ = addAbortListener(signal, () => reject(signal.reason as Error))
  void child.exited.then(() => reject(new Error(`the drill ended: ${child.complaint}`)))
  try {
    child.tell(command)
    return await promise
  } finally {
    await child.stop()
  }
}

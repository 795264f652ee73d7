/** Publishes the delay of the VMs that run here in this host's offer, and reads that of others. */
import type { Directory, NodeContext } from '@mycelium/component'
import type { ServiceDetails } from '@mycelium/spores'
import { DETAIL_CHARS_MAX, VMS_SERVICE } from '../../constants.ts'
import { delayTroubleOf } from '../../core/health/delay-texts.ts'
import { type DelayReport, DelayWatch } from '../../core/health/delay-watch.ts'
import type { HostState } from '../../host-protocol/host-wire.ts'
import type { VmDefinition } from '../definition.ts'
import { delayReport } from '../../schemas/host-figures.ts'

/** A list of an offer holds 64 texts. */
const TEXTS_MAX = 64

interface Watched {
  readonly watch: DelayWatch
  /** The message of the trouble that the history has been told of. */
  told?: string | undefined
}

export class DelayReports {
  readonly #deps: Pick<NodeContext, 'clock' | 'logger'>
  /** The VMs that run here, by id. */
  #watched = new Map<string, Watched>()

  constructor(deps: Pick<NodeContext, 'clock' | 'logger'>) {
    this.#deps = deps
  }

  /** Returns the details for the offer, each as `NAME JSON`. Call it every few seconds. */
  follow(
    hosted: readonly VmDefinition[],
    stateOf: (name: string) => HostState | undefined,
  ): ServiceDetails {
    const before = this.#watched
    this.#watched = new Map()
    const reports = hosted.flatMap((vm) => {
      const { role, delay } = stateOf(vm.name) ?? {}
      if (role !== 'active') return []
      const watched = before.get(vm.id) ?? { watch: new DelayWatch() }
      this.#watched.set(vm.id, watched)
      const report = watched.watch.step(delay, this.#deps.clock.now())
      // A project tells the history of its own troubles.
      if (report && vm.belongsTo === undefined) this.#tell(vm.name, report, watched)
      return report ? { name: vm.name, report } : []
    })
    const delays = reports
      .toSorted((one, other) => Number(!one.report.lasting) - Number(!other.report.lasting))
      .map(({ name, report }) => `${name} ${JSON.stringify(report)}`)
      .filter((text) => text.length <= DETAIL_CHARS_MAX)
    return { delays: delays.slice(0, TEXTS_MAX) }
  }

  #tell(vm: string, delay: DelayReport, watched: Watched): void {
    const { logger } = this.#deps
    const why = delayTroubleOf({ name: vm, delay })?.message
    if (why && !watched.told) logger.log('warn', 'VM is slow', { vm, why })
    if (!why && watched.told) logger.log('info', 'VM keeps up again', { vm })
    watched.told = why
  }
}

/** Returns the reports in a host's offer, by the name of the VM. */
export function delaysIn(details: ServiceDetails | undefined): ReadonlyMap<string, DelayReport> {
  return new Map(
    (details?.['delays'] ?? []).flatMap((text) => {
      const [name = ''] = text.split(' ', 1)
      try {
        return [[name, delayReport.parse(JSON.parse(text.slice(name.length)))] as const]
      } catch {
        return []
      }
    }),
  )
}

/** Returns what the active host of a VM has published of its delay. It asks nobody. */
export function offeredDelay(
  directory: Pick<Directory, 'offersOf'>,
  name: string,
): DelayReport | undefined {
  return directory
    .offersOf(VMS_SERVICE)
    .flatMap(({ isReached, details }) => (isReached && delaysIn(details).get(name)) || [])[0]
}

/** Asks machines for their load. It changes too often to be kept in the shared state. */
import type { Directory } from '@mycelium/component'
import { PeerRequest, type PeerRequestDeps } from '@mycelium/component/peers'
import type { Logger, MonotonicMs, NodeId } from '@mycelium/interface'
import * as z from 'zod'
import { VMS_SERVICE } from '../../constants.ts'
import type { Loads, MachineLoad } from '../../core/load/machine-load.ts'

/** How long a response is reused, since one command may plan several times. */
const REUSE_MS = 4_000

const amount = z.int().min(0)

export const LOADS = new PeerRequest<object, MachineLoad>({
  name: 'vm-load',
  summary: 'ask how much CPU time and memory the machine and its guests use',
  callers: 'members',
  request: z.object({}),
  response: z.object({
    cores: z.int().min(1),
    memoryMebibytes: z.int().min(1),
    usedMebibytes: amount,
    usedMilliCores: amount.optional(),
    wantedMilliCores: amount.optional(),
    guests: z.array(
      z.object({
        name: z.string().max(64),
        isActive: z.boolean(),
        usedMebibytes: amount,
        wantedMilliCores: amount.optional(),
      }),
    ),
  }),
  timeoutMs: 2_000,
})

export interface LoadSurveyDeps extends PeerRequestDeps {
  readonly logger: Logger
  readonly directory: Pick<Directory, 'offersOf'>
}

export class LoadSurvey {
  readonly #deps: LoadSurveyDeps
  readonly #asked = new Map<NodeId, { at: MonotonicMs; load: Promise<MachineLoad | undefined> }>()

  constructor(deps: LoadSurveyDeps) {
    this.#deps = deps
  }

  /**
   * Returns the reports of the reachable hosts that answer in time. Never rejects.
   * @param among - the nodes to ask, if not all
   */
  async ask(among?: readonly NodeId[]): Promise<Loads> {
    const now = this.#deps.clock.now()
    for (const [node, { at }] of this.#asked) if (now >= at + REUSE_MS) this.#asked.delete(node)
    const answers = this.#deps.directory
      .offersOf(VMS_SERVICE)
      .filter(({ isReached, details }) => isReached && details?.['reportsLoad'])
      .filter(({ node }) => among?.includes(node) ?? true)
      .map(async ({ node }) => {
        const asked = this.#asked.get(node) ?? {
          at: now,
          load: LOADS.ask(this.#deps, node, {}).catch((error: unknown) => {
            this.#deps.logger.log('debug', 'no report of load', { node, error: String(error) })
            return undefined
          }),
        }
        this.#asked.set(node, asked)
        const load = await asked.load
        return load ? [[node, load] as const] : []
      })
    return new Map((await Promise.all(answers)).flat())
  }
}

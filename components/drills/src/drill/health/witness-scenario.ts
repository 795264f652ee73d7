import { DrillBucket } from '../drill-bucket.ts'
import { DrillNode } from '../drill-node.ts'
import { Formation } from '../formation.ts'
import { waitHealthy } from '../pair-trial.ts'
import type { Wire } from '../wire.ts'
import type { HealthFault, Role } from './options.ts'
import {
  chooseVictim,
  type Injection,
  type Scenario,
  type ScenarioDeps,
  writeKey,
} from './scenario.ts'

/** Two voters, and a bucket on the third machine as their witness. */
export class WitnessScenario implements Scenario {
  readonly formation: Formation
  readonly #bucket: DrillBucket
  readonly #witness: { readonly address: string }

  constructor({ folder, signal, note: progress, slack }: ScenarioDeps, { places }: Wire) {
    const [witness, ...others] = places
    if (witness === undefined) throw new TypeError('the test network has no machines')
    const nodes = others.map((place, at) => {
      return new DrillNode({ name: `pair-${at + 1}`, place, folder, signal, args: ['--no-vms'] })
    })
    this.formation = new Formation({ signal, progress }, { nodes, slack })
    this.#bucket = new DrillBucket(witness)
    this.#witness = witness
  }

  async form(): Promise<void> {
    await this.#bucket.form(this.formation)
  }

  async inject(_: HealthFault, role: Role): Promise<Injection> {
    const { victim } = await chooseVictim(this.formation, role)
    await victim.setReaching(this.#witness, false)
    return {
      victim,
      names: ['witness-lost'],
      expectWorking: () => writeKey(this.formation, victim),
      repair: async () => {
        await victim.setReaching(this.#witness, true)
        await waitHealthy(this.formation)
      },
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.formation.nodes.map((node) => node.failMachine()))
    await this.#bucket.stop()
  }
}

import { Child, ownProgram } from '../demo/child.ts'
import type { BucketEvent } from '../internal/bucket.ts'
import type { BucketState } from './faulty-bucket.ts'
import type { Formation } from './formation.ts'
import { waitHealthy } from './pair-trial.ts'
import type { Place } from './wire.ts'

/** An S3 bucket on its own machine, as the witness of two other machines. */
export class DrillBucket {
  readonly #child: Child<BucketState, BucketEvent>
  /** The bucket's URL, once it listens. */
  #url: string | undefined

  constructor({ address, prefix }: Place) {
    this.#child = new Child(
      ['bucket', '--host', address],
      ({ port }) => (this.#url = `s3://drill/garden?endpoint=http://${address}:${port}`),
      { ...ownProgram(), prefix },
    )
  }

  /** Forms the network of the two machines, and waits until the failure of either is tolerated. */
  async form(formation: Formation): Promise<void> {
    await formation.gather()
    await formation.waitVoters()
    // Both machines take part in the test of a new witness.
    await formation.waitReady(formation.nodes)
    const listens = (): Promise<string | undefined> =>
      Promise.resolve(this.#url === undefined ? this.#child.complaint : undefined)
    await formation.wait(listens, 'the start of the witness')
    await formation.nodes[0]?.command('place.add', { url: this.#url ?? '' })
    await waitHealthy(formation)
  }

  setCondition(condition: BucketState): void {
    this.#child.tell(condition)
  }

  /** Pauses or resumes its process. Its kernel still accepts connections. */
  freeze(isFrozen: boolean): void {
    this.#child.kill(isFrozen ? 'SIGSTOP' : 'SIGCONT')
  }

  async stop(): Promise<void> {
    await this.#child.stop()
  }
}

/** Wraps a real lease client with delays, a clock that may stand still, and known bugs. */
import type { FencingLease, FencingLeases } from '@mycelium/interface'

export type TakeoverBug =
  /** A seizure does not depend on the record from which it was decided. */
  | 'seizes-unconditionally'
  /** A primary answers without waiting until the record names its holders. */
  | 'answers-before-recording'

export interface ModelLeasesInit {
  readonly bug: TakeoverBug | undefined
  /** Waits for the time of one message. */
  delay(): Promise<void>
  /** Returns true while the process does not notice that its lease expires. */
  isClockStopped(): boolean
  /** Called when a request to seize is granted. */
  seized(): void
}

export function modelLeases(leases: FencingLeases, init: ModelLeasesInit): FencingLeases {
  const { bug, delay } = init
  const delayed = async <Result>(call: () => Promise<Result>): Promise<Result> => {
    await delay()
    return await call().finally(delay)
  }
  const wrap = (lease: FencingLease): FencingLease => ({
    ...lease,
    get validUntil() {
      return init.isClockStopped() ? Infinity : lease.validUntil
    },
    update: async (...given) => {
      const updating = delayed(() => lease.update(...given))
      if (bug === 'answers-before-recording') updating.catch(() => {})
      else await updating
    },
  })
  return {
    watch: (...given) => leases.watch(...given),
    read: (...given) => delayed(() => leases.read(...given)),
    acquire: (name, terms, options) =>
      delayed(async () => {
        const isBlind = terms.seize === true && bug === 'seizes-unconditionally'
        const blind = isBlind && { expectVersion: (await leases.read(name)).version }
        const lease = await leases.acquire(name, { ...terms, ...blind }, options)
        if (terms.seize === true) init.seized()
        return wrap(lease)
      }),
  }
}

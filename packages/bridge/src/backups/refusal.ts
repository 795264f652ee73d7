import { diskRefusalOf } from '@mycelium/disk'

/** A request that the store does not execute. The guest sees the message, so it names no path. */
export class Refusal extends Error {
  /** The HTTP status of the response. */
  readonly status: number

  constructor(status: number, message: string) {
    super(message)
    this.status = status
  }
}

/** Returns what the guest is told about any error. */
export function refusalOf(error: unknown): Refusal {
  if (error instanceof Refusal) return error
  const disk = diskRefusalOf(error)
  if (disk?.kind === 'full') return new Refusal(507, "its host's disk has no space left")
  return new Refusal(500, `its host cannot use its disk${disk ? `: ${disk.words}` : ''}`)
}

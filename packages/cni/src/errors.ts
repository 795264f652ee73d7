import { KnownError } from '@mycelium/interface/errors'

/** This machine lacks something, or refuses. */
export class CniSystemError extends KnownError<typeof CniSystemError> {
  static readonly kind = { name: 'CniSystemError', code: 'ERR_CNI_SYSTEM' } as const
}

/** Of the CNI specification; from 100 on they are a plugin's own. */
const CODES = { version: 1, container: 3, variable: 4, json: 6, config: 7, later: 11 } as const

/** What a runtime is told. It never leaves the package. */
export class Refusal extends Error {
  readonly cniCode: number

  constructor(kind: keyof typeof CODES, message: string) {
    super(message)
    this.cniCode = CODES[kind]
  }
}

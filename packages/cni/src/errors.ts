import { KnownError } from '@mycelium/interface/errors'

/** This machine lacks a program, kernel option or permission, or a system operation failed. */
export class CniSystemError extends KnownError<typeof CniSystemError> {
  static readonly kind = { name: 'CniSystemError', code: 'ERR_CNI_SYSTEM' } as const
}

/** The error codes of the CNI specification. Codes from 100 up are plugin-specific. */
const CODES = { version: 1, container: 3, variable: 4, json: 6, config: 7, later: 11 } as const

/** An error that is reported to the container runtime. It is never thrown out of the package. */
export class Refusal extends Error {
  readonly cniCode: number

  constructor(kind: keyof typeof CODES, message: string) {
    super(message)
    this.cniCode = CODES[kind]
  }
}

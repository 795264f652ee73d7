import { KnownError } from '@mycelium/interface/errors'
import { type ImportHint, Refusal } from './core/refusal.ts'

/** The image of the demo guest could not be made. */
export class GuestImageError extends KnownError<typeof GuestImageError> {
  static readonly kind = { name: 'GuestImageError', code: 'ERR_IMAGES_GUEST' } as const
  readonly reason: string
  /** What to do, as a command where there is one. */
  readonly fix: string
  constructor(fields: { readonly reason: string; readonly fix: string }, options?: ErrorOptions) {
    super(`no guest image: ${fields.reason}. To do: ${fields.fix}`, options)
    this.reason = fields.reason
    this.fix = fields.fix
  }
}

/** There is no C compiler for the guest's load program. */
export class NoCompilerError extends KnownError<typeof NoCompilerError> {
  static readonly kind = { name: 'NoCompilerError', code: 'ERR_IMAGES_NO_COMPILER' } as const
  readonly compiler: string
  readonly fix: string
  constructor(
    fields: { readonly compiler: string; readonly packageName: string },
    options?: ErrorOptions,
  ) {
    const fix = `sudo apt-get install ${fields.packageName}`
    super(`${fields.compiler} is not installed. To install it: ${fix}`, options)
    this.compiler = fields.compiler
    this.fix = fix
  }
}

// ---- Store --------------------------------------------------------------------------------------

/** What should be imported is broken, or does what no image may do. */
export class ImageRefusedError extends KnownError<typeof ImageRefusedError> {
  static readonly kind = { name: 'ImageRefusedError', code: 'ERR_IMAGES_REFUSED' } as const
  /** Of the file, or the name in a registry. */
  readonly path: string
  readonly reason: string
  /** What to say otherwise in the source, where that is known. */
  readonly hint: ImportHint | undefined
  constructor(path: string, reason: string, options?: ErrorOptions) {
    super(`${path} is refused: ${reason}`, options)
    this.path = path
    this.reason = reason
    this.hint = options?.cause instanceof Refusal ? options.cause.hint : undefined
  }
}

/**
 * - `login`: one is needed, or it is wrong; registries say so of unknown repositories too
 * - `missing`: there is no such tag, or a part of the image is gone
 * - `plain-http`: the registry speaks no TLS
 * - `unreached`: there is no connection, or none that is trusted
 * - `passing`: all tries failed, and a later one may not
 * - `answer`: it is none that a registry should give
 */
export type PullProblem = 'login' | 'missing' | 'plain-http' | 'unreached' | 'passing' | 'answer'

/** A registry did not give an image. */
export class ImagePullError extends KnownError<typeof ImagePullError> {
  static readonly kind = { name: 'ImagePullError', code: 'ERR_IMAGES_PULL' } as const
  readonly image: string
  readonly problem: PullProblem
  readonly reason: string
  constructor(
    fields: { readonly image: string; readonly problem: PullProblem; readonly reason: string },
    options?: ErrorOptions,
  ) {
    super(`${fields.image} is not pulled: ${fields.reason}`, options)
    this.image = fields.image
    this.problem = fields.problem
    this.reason = fields.reason
  }
}

/** The store has an image of this name. */
export class ImageExistsError extends KnownError<typeof ImageExistsError> {
  static readonly kind = { name: 'ImageExistsError', code: 'ERR_IMAGES_EXISTS' } as const
  readonly image: string
  constructor(image: string, options?: ErrorOptions) {
    super(`there is an image ${image} already`, options)
    this.image = image
  }
}

/** The store has no image of this name. */
export class ImageMissingError extends KnownError<typeof ImageMissingError> {
  static readonly kind = { name: 'ImageMissingError', code: 'ERR_IMAGES_MISSING' } as const
  readonly image: string
  constructor(image: string, options?: ErrorOptions) {
    super(`there is no image ${image}`, options)
    this.image = image
  }
}

/** The image would take more than the store may. */
export class StoreFullError extends KnownError<typeof StoreFullError> {
  static readonly kind = { name: 'StoreFullError', code: 'ERR_IMAGES_FULL' } as const
  readonly neededBytes: number
  readonly freeBytes: number
  constructor(
    fields: { readonly neededBytes: number; readonly freeBytes: number },
    options?: ErrorOptions,
  ) {
    const { neededBytes, freeBytes } = fields
    super(`the image takes ${neededBytes} bytes, and the store may take ${freeBytes} more`, options)
    this.neededBytes = neededBytes
    this.freeBytes = freeBytes
  }
}

/** Another has the store open, here or in another process. */
export class StoreLockedError extends KnownError<typeof StoreLockedError> {
  static readonly kind = { name: 'StoreLockedError', code: 'ERR_IMAGES_LOCKED' } as const
  readonly folder: string
  constructor(folder: string, options?: ErrorOptions) {
    super(`the images in ${folder} are in use by another process`, options)
    this.folder = folder
  }
}

/** A file of the store is missing, or not what the store wrote. */
export class StoreDamagedError extends KnownError<typeof StoreDamagedError> {
  static readonly kind = { name: 'StoreDamagedError', code: 'ERR_IMAGES_DAMAGED' } as const
  readonly path: string
  constructor(path: string, options?: ErrorOptions) {
    super(`${path} is missing or damaged: remove its images and import them again`, options)
    this.path = path
  }
}

/** The store was stopped. */
export class StoreClosedError extends KnownError<typeof StoreClosedError> {
  static readonly kind = { name: 'StoreClosedError', code: 'ERR_IMAGES_CLOSED' } as const
  constructor(options?: ErrorOptions) {
    super('the store of images was closed', options)
  }
}

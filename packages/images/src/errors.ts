import { KnownError } from '@mycelium/interface/errors'
import { type ImportHint, Refusal } from './core/refusal.ts'

/** A guest image could not be built, or a required tool is missing. */
export class GuestImageError extends KnownError<typeof GuestImageError> {
  static readonly kind = { name: 'GuestImageError', code: 'ERR_IMAGES_GUEST' } as const
  readonly reason: string
  /** The suggested fix, as a command where possible. */
  readonly fix: string
  /** True if no package server could be reached. It is set only with `patienceMs`. */
  readonly isOffline: boolean
  constructor(
    fields: { readonly reason: string; readonly fix: string; readonly isOffline?: boolean },
    options?: ErrorOptions,
  ) {
    super(`no guest image: ${fields.reason}`, { ...options, remedy: fields.fix })
    this.isOffline = fields.isOffline ?? false
    this.reason = fields.reason
    this.fix = fields.fix
  }
}

/** There is no C compiler to build a guest's static program. */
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

/** The source of an import is damaged, or does something that images may not do. */
export class ImageRefusedError extends KnownError<typeof ImageRefusedError> {
  static readonly kind = { name: 'ImageRefusedError', code: 'ERR_IMAGES_REFUSED' } as const
  /** The path of the file, or the image's name in a registry. */
  readonly path: string
  readonly reason: string
  /** The source option to retry with, if one is known. */
  readonly hint: ImportHint | undefined
  constructor(path: string, reason: string, options?: ErrorOptions) {
    super(`${path} is refused: ${reason}`, options)
    this.path = path
    this.reason = reason
    this.hint = options?.cause instanceof Refusal ? options.cause.hint : undefined
  }
}

/**
 * Why a pull failed:
 * - `login`: credentials are missing or wrong; registries also report unknown repositories this way
 * - `missing`: the tag or a part of the image does not exist
 * - `plain-http`: the registry does not support TLS
 * - `unreached`: no connection, or no trusted one, could be made
 * - `passing`: all attempts failed with transient errors
 * - `answer`: the response is invalid for a registry
 */
export type PullProblem = 'login' | 'missing' | 'plain-http' | 'unreached' | 'passing' | 'answer'

/** An image could not be pulled from a registry. */
export class ImagePullError extends KnownError<typeof ImagePullError> {
  static readonly kind = { name: 'ImagePullError', code: 'ERR_IMAGES_PULL' } as const
  readonly image: string
  readonly problem: PullProblem
  readonly reason: string
  constructor(
    fields: { readonly image: string; readonly problem: PullProblem; readonly reason: string },
    options?: ErrorOptions,
  ) {
    super(`${fields.image} could not be pulled: ${fields.reason}`, options)
    this.image = fields.image
    this.problem = fields.problem
    this.reason = fields.reason
  }
}

/** The store already has an image of this name. */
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

/** The image would exceed the store's quota. */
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

/** The store is already open, in this or another process. */
export class StoreLockedError extends KnownError<typeof StoreLockedError> {
  static readonly kind = { name: 'StoreLockedError', code: 'ERR_IMAGES_LOCKED' } as const
  readonly folder: string
  constructor(folder: string, options?: ErrorOptions) {
    super(`the images in ${folder} are in use by another process`, options)
    this.folder = folder
  }
}

/** A file of the store is missing or damaged. */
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

import type { Logger } from '@mycelium/interface'

/** Slow work for images, which `image list` shows. */
export class ImageJobs {
  readonly #logger: Logger
  readonly #steps = new Map<string, string>()

  constructor(logger: Logger) {
    this.#logger = logger
  }

  /** By name of an image: what is done for it now, because it is slow. */
  get steps(): ReadonlyMap<string, string> {
    return this.#steps
  }

  /** Does slow work for an image, and lets others know how far it is. Rejects as `work`. */
  async prepare<Result>(
    image: string,
    work: (init: { readonly onProgress: (step: string) => void }) => Promise<Result>,
  ): Promise<Result> {
    const onProgress = (step: string): void => {
      this.#steps.set(image, step)
      this.#logger.log('info', 'image is made', { image, step })
    }
    try {
      return await work({ onProgress })
    } finally {
      this.#steps.delete(image)
    }
  }
}

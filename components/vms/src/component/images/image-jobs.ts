import type { Logger } from '@mycelium/interface'

/** Tracks running image builds, which `image list` shows. */
export class ImageJobs {
  readonly #logger: Logger
  readonly #steps = new Map<string, string>()

  constructor(logger: Logger) {
    this.#logger = logger
  }

  /** The current step of each build, by image name. */
  get steps(): ReadonlyMap<string, string> {
    return this.#steps
  }

  /** Runs `work` for an image and records its progress. Rejects if `work` does. */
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

import type { Links, NodeContext, Providing } from '@mycelium/component'
import type { IMAGE_COMMANDS } from './commands.ts'
import { imageHandlers } from './handlers.ts'
import type { ImageJobs } from './image-jobs.ts'
import { ImageManager } from './image-manager.ts'

export function createImages(
  context: NodeContext & Links & { readonly hosting: { readonly making: ImageJobs } },
): Providing<typeof IMAGE_COMMANDS, { readonly images: ImageManager }> {
  const { making } = context.hosting
  const images = new ImageManager({ ...context, making }, context.paths)
  return {
    start: () => images.start(),
    provides: { images },
    handlers: imageHandlers(images, making, context.paths.dataFolder),
    [Symbol.asyncDispose]: () => images[Symbol.asyncDispose](),
  }
}

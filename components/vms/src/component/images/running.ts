import type { Links, NodeContext, Providing } from '@mycelium/component'
import type { IMAGE_COMMANDS } from './commands.ts'
import type { HostingOfNode } from '../offer/hosting.ts'
import { imageHandlers } from './handlers.ts'
import { ImageManager } from './image-manager.ts'

export function createImages(
  context: NodeContext & Links & HostingOfNode,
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

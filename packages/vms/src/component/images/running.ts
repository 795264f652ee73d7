import type { Links, NodeContext, RunningComponent } from '@mycelium/component'
import type { IMAGE_COMMANDS } from './commands.ts'
import type { HostingOfNode } from '../hosting.ts'
import { describeImage, ImageManager } from './image-manager.ts'

export function createImages(
  context: NodeContext & Links & HostingOfNode,
): RunningComponent<typeof IMAGE_COMMANDS> {
  const { making } = context.hosting
  const images = new ImageManager({ ...context, making }, context.paths)
  return {
    start: () => images.start(),
    provides: { images },
    handlers: {
      'image.import': async ({ name, spareMebibytes, ...given }, options) => {
        const { file, origin, format, rootDevice, initrdFile, kernelArguments } = given
        const spareBytes = spareMebibytes && spareMebibytes * 2 ** 20
        const init = {
          file,
          format,
          ...(origin !== undefined && { origin }),
          ...(rootDevice !== undefined && { rootDevice }),
          ...(initrdFile !== undefined && { initrdFile }),
          ...(kernelArguments !== undefined && { kernelArguments }),
          ...(spareBytes !== undefined && { spareBytes }),
        }
        return { image: describeImage(await images.import(name, init, options)) }
      },
      'image.list': async () => ({
        images: (await images.list()).map(describeImage),
        making: [...making.steps].map(([name, step]) => ({ name, step })),
      }),
      'image.remove': async ({ name }) => {
        await images.remove(name)
        return {}
      },
    },
    [Symbol.asyncDispose]: () => images[Symbol.asyncDispose](),
  }
}

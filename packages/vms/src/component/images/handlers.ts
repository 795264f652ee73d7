import type { Handlers } from '@mycelium/component'
import type { IMAGE_COMMANDS } from './commands.ts'
import { describeImage } from './describe.ts'
import type { ImageJobs } from './image-jobs.ts'
import type { ImageManager } from './image-manager.ts'

/** Returns the handlers of the commands that import, list and remove disk images. */
export function imageHandlers(
  images: ImageManager,
  making: ImageJobs,
): Handlers<typeof IMAGE_COMMANDS> {
  return {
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
  }
}

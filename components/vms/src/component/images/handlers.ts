import type { Handlers } from '@mycelium/component'
import type { ImageInfo } from '@mycelium/images'
import { openIncoming } from './incoming.ts'
import type { IMAGE_COMMANDS } from './commands.ts'
import type { ImageJobs } from './image-jobs.ts'
import type { ImageManager } from './image-manager.ts'
import { receiveFiles } from './upload.ts'

/** Returns the handlers of the commands that import, list and remove disk images. */
export function imageHandlers(
  images: ImageManager,
  making: ImageJobs,
  dataFolder: string,
): Handlers<typeof IMAGE_COMMANDS> {
  const handlers: Handlers<typeof IMAGE_COMMANDS> = {
    'image.import': async ({ name, spareMebibytes, ...given }, options) => {
      const { file, origin, format, rootDevice, initrdFile, kernelArguments } = given
      const spareBytes = spareMebibytes && spareMebibytes * 2 ** 20
      const init = {
        file,
        format,
        ...(given.boot && { boot: given.boot }),
        ...(given.diskFormat && { diskFormat: given.diskFormat }),
        ...(origin !== undefined && { origin }),
        ...(rootDevice !== undefined && { rootDevice }),
        ...(initrdFile !== undefined && { initrdFile }),
        ...(kernelArguments !== undefined && { kernelArguments }),
        ...(spareBytes !== undefined && { spareBytes }),
      }
      const { findings, ...image } = await images.import(name, init, options)
      return { image: describeImage(image), ...(findings && { findings }) }
    },
    'image.upload': async (input, { conversation, signal }) => {
      await using incoming = await openIncoming(dataFolder, signal)
      const [file, initrd] = [incoming.reserve(), incoming.reserve()]
      await receiveFiles(
        conversation,
        new Map([
          [input.initrdFile, initrd.path],
          [input.file, file.path],
        ]),
      )
      const names = { file: file.name, initrdFile: input.initrdFile && initrd.name }
      return await handlers['image.import']({ ...input, ...names }, { signal })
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
  return handlers
}

/** Describes an image as the commands show it. `importedAt` is in Unix seconds. */
function describeImage(image: ImageInfo): ImageInfo {
  return { ...image, importedAt: Math.floor(image.importedAt / 1_000) }
}

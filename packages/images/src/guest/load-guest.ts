import type { CpioEntry } from '../core/cpio.ts'
import { guestEntries } from '../core/guest.ts'
import { guestKernelArguments } from '../core/load-guest.ts'
import { staticProgram } from '../static-programs.ts'
import { prepareKernel } from './kernel.ts'
import {
  openBuildContext,
  type GuestImage,
  type GuestImageInit,
  packInitramfs,
} from './build-context.ts'

/**
 * Builds the test guest, or takes it from the cache. It consists of the distribution's kernel
 * (downloaded and unpacked without root, never installed) and a program that exercises the guest's
 * memory.
 *
 * Rejects with `ERR_IMAGES_GUEST` or `ERR_IMAGES_NO_COMPILER`, each with a suggested fix.
 */
export async function prepareGuestImage(init: GuestImageInit = {}): Promise<GuestImage> {
  await using build = await openBuildContext(init)
  const { kernelPath, kernelPackage } = await prepareKernel(build)
  const load: CpioEntry = {
    type: 'file',
    path: 'root/load',
    mode: 0o755,
    content: await staticProgram('load', build),
  }
  const program = { arguments: ['/load'] }
  const entries = guestEntries({ init: await staticProgram('init', build), program })
  const initrdPath = await packInitramfs(build, 'guest', [...entries, load])
  const kernelArguments = guestKernelArguments(build.architecture)
  return { kernelPath, initrdPath, kernelArguments, kernelPackage }
}

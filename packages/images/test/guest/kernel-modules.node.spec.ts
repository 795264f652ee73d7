import type { CpioEntry } from '../../src/core/cpio.ts'
import { expect, test } from 'vitest'
import { guestEntries, programKernelArguments } from '../../src/core/guest.ts'
import { prepareKernel } from '../../src/guest/kernel.ts'
import { openBuildContext, packInitramfs } from '../../src/guest/build-context.ts'
import { staticProgram } from '../../src/static-programs.ts'
import { boot } from '../boot-kit.ts'
import { busybox } from '../busybox.ts'

test('modules load in any order, as their dependencies vary between kernels', async () => {
  await using build = await openBuildContext({})
  const { kernelPath, modules } = await prepareKernel(build)
  const entries = guestEntries({
    init: await staticProgram('init', build),
    program: { arguments: ['/busybox', 'true'] },
    modules: (await modules()).toReversed(),
  })
  const program: CpioEntry = {
    type: 'file',
    path: 'root/busybox',
    mode: 0o755,
    content: await busybox(),
  }
  const initrdPath = await packInitramfs(build, 'test', [...entries, program])
  const kernelArguments = programKernelArguments(build.architecture)
  await using guest = boot({ kernelPath, initrdPath, kernelArguments })
  await guest.exited
  expect(guest.lines.filter((line) => line.startsWith('guest:'))).toEqual([
    'guest: /busybox ended with exit code 0',
  ])
})

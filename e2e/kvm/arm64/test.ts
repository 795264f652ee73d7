/**
 * Runs the package for arm64 under KVM, in an emulated machine with Debian 13's kernel, and prints
 * TAP. The long form instead deploys a project on two hosts, and pulls the active one's plug.
 *
 *     sudo npm run test:kvm-arm64
 */
import { IS_LONG_FORM } from '../../../test-support/long-form.ts'
import { missingTools } from '../../../test-support/system.ts'
import { endResults, forwardResults, inDirectory } from '../run.ts'
import { boot, EMULATOR, installDebian, makePayload } from './machine.ts'

const isAble = process.getuid?.() === 0 && process.arch === 'x64'
const missing = isAble
  ? missingTools([EMULATOR, 'aarch64-linux-gnu-g++'], 'qemu-system-arm g++-aarch64-linux-gnu')
  : 'needs root on x86-64: sudo npm run test:kvm-arm64'
if (missing === undefined) {
  await inDirectory(async (directory) => {
    const debian = await installDebian()
    const payload = await makePayload(directory, IS_LONG_FORM)
    await forwardResults(boot({ debian, payload, directory }, IS_LONG_FORM), 'arm64')
  })
  endResults()
} else console.log(`ok 1 - the product under KVM on arm64 # SKIP ${missing}\n1..1`)

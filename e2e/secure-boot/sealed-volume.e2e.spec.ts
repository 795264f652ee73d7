/** Tests a guest with a TPM and Secure Boot on real daemons. `-t disk` selects by mode or step. */
import { prepareFirmware } from '@mycelium/images'
import { findProgram } from '@mycelium/interface/system'
import { NOT_X86 } from '@mycelium/test-support/counting-system'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { prepareSealedDisk } from '@mycelium/test-support/sealed-disk'
import { describe, it } from 'vitest'
import { NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

const NOT_TRIED =
  NOT_X86 || NOT_CONTAINED || (findProgram('swtpm') ? '' : ' (not tried: swtpm is not installed)')

/** Each case is a mode and its steps, which sealed-volume.ts describes. */
const CASES = shortOrLong(
  ['memory create takeover power'],
  [
    'memory placement unsigned create move rollback',
    'memory create clone restore',
    'disk create daemon recover',
    'disk create takeover power rollback',
  ],
)

describe.skipIf(NOT_TRIED)(`a TPM and Secure Boot${NOT_TRIED}`, { timeout: 3_600_000 }, () => {
  it.for(CASES)('Debian unlocks its volume through the steps: %s', async (steps, { signal }) => {
    // The machines have no Internet.
    for (const kind of ['uefi', 'secure-uefi'] as const) await prepareFirmware(kind)
    const args = [prepareSealedDisk(), ...steps.split(' ')]
    console.log(await runContained('sealed-volume', signal, ...args))
  })
})

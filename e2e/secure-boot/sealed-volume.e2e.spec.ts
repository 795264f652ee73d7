/** Tests a guest with a TPM and Secure Boot on real daemons. `-t disk` selects by mode or step. */
import { prepareFirmware } from '@mycelium/images'
import { findProgram } from '@mycelium/interface/system'
import { NOT_X86 } from '@mycelium/test-support/counting-system'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { prepareSealedDisk } from '@mycelium/test-support/sealed-disk'
import { describe, it } from 'vitest'
import { NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

const NOT_TRIED =
  NOT_X86 || NOT_CONTAINED || (findProgram('swtpm') ? '' : ' (not tried: swtpm is not installed)')

async function run(steps: string, signal: AbortSignal): Promise<void> {
  // The machines have no Internet.
  for (const kind of ['uefi', 'secure-uefi'] as const) await prepareFirmware(kind)
  console.log(await runContained('sealed-volume', signal, prepareSealedDisk(), ...steps.split(' ')))
}

describe.skipIf(NOT_TRIED)(`a TPM and Secure Boot${NOT_TRIED}`, { timeout: 3_600_000 }, () => {
  it('memory: Debian unlocks its volume after a takeover and a power cut', async ({ signal }) =>
    await run('memory create takeover power', signal))

  it
    .skipIf(ONLY_LONG)
    .for([
      'memory placement unsigned',
      'memory create move rollback',
      'memory create clone restore',
      'disk create daemon recover',
      'disk create takeover power rollback',
    ])(`%s${ONLY_LONG}`, async (steps, { signal }) => await run(steps, signal))
})

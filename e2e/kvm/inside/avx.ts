/** The part `avx`: a guest with the CPU that `--survive memory` names can use AVX2. */
import { acceleratedPlatform } from '../../../packages/endophyte/src/core/probe/host-abilities.ts'
import { probeProcessor, probeQemu } from '../../../packages/endophyte/src/index.ts'
import { assertAvx } from '../../apps/avx/assert-avx.ts'
import { check } from './check.ts'

export async function tryAvx(): Promise<void> {
  await check('a guest under KVM can use AVX2, also after a move', async () => {
    const processor = await probeProcessor({ qemu: await probeQemu() })
    await assertAvx(acceleratedPlatform('x86_64', [processor]), '/opt/avx-user')
  })
}

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { it, onTestFinished } from 'vitest'
import { emulatedPlatform } from '../../packages/endophyte/src/core/probe/host-abilities.ts'
import { assertAvx } from './avx/assert-avx.ts'
import { writeAvxGuest } from './avx/avx-guest.ts'

const NOT_X86 = process.arch === 'x64' ? '' : ' (not tried: it needs x86-64)'

it.skipIf(NOT_X86)(`an emulated guest can use AVX2${NOT_X86}`, { timeout: 900_000 }, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'avx-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  await writeAvxGuest(join(folder, 'guest'))
  await assertAvx(emulatedPlatform('x86_64'), join(folder, 'guest'))
})

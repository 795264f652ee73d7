import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { shortOrLong } from '@mycelium/test-support/long-form'
import type { ProgramInput } from '../../src/core/program.ts'
import { prepareModule } from '../../src/program/prepare-module.ts'
import { AFTER, BEFORE, EXERCISER } from './kit/exerciser.ts'
import { assemble, noBinaryen } from './kit/modules.ts'
import {
  data,
  delivered,
  digest,
  event,
  initOf,
  type Run,
  run,
  SNAPSHOT,
  START_MS,
} from './kit/run.ts'

const connection = fc.integer({ min: 3, max: 4 })
const input: fc.Arbitrary<ProgramInput> = fc.oneof(
  fc.shuffledSubarray([...'dgprfuswa']).map((letters) => data(0, letters.join(''))),
  connection.map((stream) => event('connect', stream)),
  connection.map((stream) => data(stream, 'xyz')),
  fc.tuple(fc.constantFrom('end', 'reset'), connection).map((pair) => event(...pair)),
  fc.tuple(fc.integer({ min: 2, max: 4 }), fc.nat(900_000)).map((pair) => delivered(...pair)),
  fc.nat(300).map((ms) => ({ type: 'time' as const, atMs: START_MS + ms })),
)
/** Each input comes with the number of snapshots before it. */
const steps = fc.array(fc.tuple(input, fc.constantFrom(0, 0, 1, 2)), {
  minLength: 4,
  maxLength: 14,
})

function outputsOf({ outputs }: Run): unknown[] {
  return outputs.map((output) =>
    output.type === 'data' ? { ...output, bytes: digest(output.bytes) } : output,
  )
}

it('snapshots anywhere, and a restart from one, change no output and no later snapshot', async ({
  skip,
}) => {
  if (noBinaryen) skip(noBinaryen)
  const init = initOf(await prepareModule(await assemble(EXERCISER)), { listens: true })
  const property = fc.property(steps, fc.nat(), (list, choice) => {
    const plain = run(init, [...list.map(([one]) => one), SNAPSHOT])
    const inputs = [
      ...list.flatMap(([one, count]) => [...Array<ProgramInput>(count).fill(SNAPSHOT), one]),
      SNAPSHOT,
    ]
    const interrupted = run(init, inputs)
    expect([plain.failure, interrupted.failure]).toEqual([undefined, undefined])
    expect(outputsOf(interrupted)).toEqual(outputsOf(plain))
    expect(interrupted.snapshots.slice(-1).map(digest)).toEqual(plain.snapshots.map(digest))

    const positions = [...inputs.keys()].filter((at) => inputs[at] === SNAPSHOT)
    const index = choice % positions.length
    const from = { ...init, snapshot: interrupted.snapshots[index] as Uint8Array }
    const restored = run(from, inputs.slice(positions[index]))
    expect(restored.snapshots.map(digest)).toEqual(interrupted.snapshots.slice(index).map(digest))
    const earlier = run(
      init,
      inputs.slice(0, positions[index]).filter((one) => one !== SNAPSHOT),
    )
    const later = outputsOf(restored).slice(run(from).outputs.length)
    expect([...outputsOf(earlier), ...later]).toEqual(outputsOf(plain))
  })
  const everywhere = [...BEFORE, ...AFTER].map((one): [ProgramInput, 1] => [one, 1])
  await fc.assert(property, {
    numRuns: shortOrLong(20, 500),
    examples: [6, 7, 9, 10].map((index): [typeof everywhere, number] => [everywhere, index]),
  })
})

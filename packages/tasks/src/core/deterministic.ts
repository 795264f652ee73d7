/**
 * Rewrites a module so that every machine that produces an output produces the same one.
 *
 * Among the features allowed in tasks, the specification leaves three things nondeterministic: the
 * bits of a computed NaN, whether a memory or table can grow, and when the stack overflows. This
 * file canonicalizes NaNs and turns a failed growth into a trap. A stack overflow ends the task
 * anyway, because a task cannot catch exceptions.
 */
import { MODULE_BYTES_MAX } from '../constants.ts'
import { TaskModuleError } from '../errors.ts'
import type { ByteReader } from './byte-reader.ts'
import { ByteWriter, type Code, leb128, smallConstant } from './byte-writer.ts'
import { outlineOfTask, refusingMalformed } from './inspect-module.ts'
import { PREFIX_MISC } from './instructions.ts'
import { type ModuleOutline, SECTION } from './read-module.ts'
import { type AddLocal, rewriteCode } from './rewrite-code.ts'

const MEMORY_SIZE = 0x3f
const MEMORY_GROW = 0x40
const TABLE_GROW = 15
const TABLE_SIZE = 16

const I32 = 0x7f

/** The instructions that grow and measure a memory or table, and its maximum size. */
interface Growth {
  readonly grow: Code
  readonly size: Code
  readonly max: number
}

/**
 * Returns a deterministic version of the module.
 * @throws {TaskModuleError} `ERR_TASKS_MODULE` if it is not a valid task or becomes too large
 */
export function makeDeterministic(bytes: Uint8Array): Uint8Array {
  const module = outlineOfTask(bytes)
  const section = module.sections.get(SECTION.code)
  if (section === undefined) throw new TaskModuleError('it has no code')
  return refusingMalformed(() => {
    const code = rewriteCode(module, {
      bytesMax: MODULE_BYTES_MAX,
      replace(opcode, immediates, local) {
        const growth = growthOf(module, opcode, immediates)
        return growth && growOrTrap(growth, local)
      },
    })
    const [before, after] = [bytes.subarray(0, section.lengthOffset), bytes.subarray(section.end)]
    return new ByteWriter(MODULE_BYTES_MAX).add(before, leb128(code.length), code, after).bytes
  })
}

function growthOf(
  module: ModuleOutline,
  opcode: number,
  immediates: ByteReader,
): Growth | undefined {
  if (opcode === MEMORY_GROW) {
    const memory = leb128(immediates.u32())
    const max = module.memory?.max ?? 0
    return { grow: [opcode, ...memory], size: [MEMORY_SIZE, ...memory], max }
  }
  if (opcode !== PREFIX_MISC || immediates.u32() !== TABLE_GROW) return undefined
  const table = immediates.u32()
  return {
    grow: [opcode, TABLE_GROW, ...leb128(table)],
    size: [opcode, TABLE_SIZE, ...leb128(table)],
    max: module.tables[table]?.max ?? 0,
  }
}

/**
 * Makes a growth trap if it fails within the maximum, because that failure is specific to this
 * machine. Beyond the maximum it fails on every machine.
 */
function growOrTrap({ grow, size, max }: Growth, local: AddLocal): Code {
  const [wanted, answer] = [local(I32), local(I32, 'answer')]
  return [
    ...[...wanted.tee, ...grow, ...answer.tee],
    ...[...answer.get, 0x41, 0x7f, 0x46], // answer == -1
    ...[...wanted.get, ...smallConstant(max), ...size, 0x6b, 0x4d], // wanted <= max - size
    ...[0x71, 0x04, 0x40, 0x00, 0x0b], // if both: unreachable
  ]
}

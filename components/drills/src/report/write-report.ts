import { EXIT_FAILED, EXIT_OK } from '@mycelium/component'
import { type CommandContext, writeNewFile } from '@mycelium/component/cli'
import { describeHardwareReport, type HardwareReport } from '../core/hardware-report.ts'
import { measureHardware, type MeasureInit } from './measure.ts'

const SCHEMA = 'mycelium.doctor.report/1'

/**
 * Implements `mycelium doctor --report`. Resolves with the exit code, which is 0 unless a
 * measurement failed.
 *
 * @param file - the file to create. The default has the time in its name.
 */
export async function writeReport(
  init: MeasureInit,
  context: CommandContext,
  file = `mycelium-report-${new Date().toISOString().slice(0, 19).replaceAll(':', '')}.json`,
): Promise<number> {
  const measured = Promise.withResolvers<HardwareReport>()
  const measure = async (): Promise<Buffer> => {
    context.progress('measuring for at most three minutes')
    const report = await measureHardware(init, context)
    measured.resolve(report)
    return Buffer.from(`${JSON.stringify({ schema: SCHEMA, ...report }, null, 2)}\n`)
  }
  // After sudo, the user must be able to read and send it.
  await writeNewFile(file, measure, 0o644)
  const report = await measured.promise
  context.result(SCHEMA, { file, ...report }, () => [
    '',
    ...describeHardwareReport(report),
    `${file} is written, and nothing was sent. It has no secrets, names or addresses.`,
  ])
  return report.missing.some(({ reason }) => reason === 'failed') ? EXIT_FAILED : EXIT_OK
}

/** Collects what QEMU prints, and tells its errors from its warnings. */

/** How much of the end of QEMU's output is kept for error messages. */
export const OUTPUT_CHARS_MAX = 4_096

/**
 * A line that explains no failure. QEMU's `warn_report` and `info_report` print their word after
 * the program's name and, if there is one, the option concerned.
 */
const NOTICE = /^\S+: (?:(?:-.*: )?(?:warning|info): |terminating on signal )/

/** Returns the end of the output. It drops a line that was cut, which may have been a warning. */
export function appendOutput(output: string, text: string): string {
  const all = output + text
  if (all.length <= OUTPUT_CHARS_MAX) return all
  const end = all.slice(-OUTPUT_CHARS_MAX - 1)
  const whole = end.slice(end.indexOf('\n') + 1)
  return (whole === '' ? end : whole).slice(-OUTPUT_CHARS_MAX)
}

/**
 * Returns QEMU's errors followed by its warnings, or an empty text if it has only warned. A healthy
 * QEMU warns too, for example of a deprecated machine type. But warnings may also hold the details
 * of an error, such as the CPU features that the host lacks.
 */
export function failureIn(output: string): string {
  const lines = output.split('\n').filter((line) => line.trim() !== '')
  const errors = lines.filter((line) => !NOTICE.test(line))
  if (errors.length === 0) return ''
  return [...errors, ...lines.filter((line) => NOTICE.test(line))].join('\n')
}

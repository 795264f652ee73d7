/**
 * Replaces a file repeatedly with self-identifying contents, and prints which are durable.
 *
 * usage: replace-file.ts FILE FIRST
 */
import { replaceFile } from '../../src/whole-file.ts'

const [path = '', first = ''] = process.argv.slice(2)
for (let number = Number(first); ; number++) {
  await replaceFile(path, Buffer.from(`${number}:`.padEnd(50_000, '.')))
  process.stdout.write(`${number}\n`)
}

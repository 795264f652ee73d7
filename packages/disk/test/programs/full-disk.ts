/**
 * Fills the disk under a file, and prints the outcome of each step.
 *
 * usage: full-disk.ts FOLDER
 */
import { readFileSync, readdirSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { replaceFile } from '../../src/whole-file.ts'

const [folder = ''] = process.argv.slice(2)
const [path, filler] = [join(folder, 'file'), join(folder, 'filler')]
const say = (line: string): void => void process.stdout.write(`${line}\n`)
const replace = (bytes: Uint8Array): Promise<string> =>
  replaceFile(path, bytes).then(
    () => 'done',
    (error: { code?: string }) => `${error.code}`,
  )

say(await replace(Buffer.from('old')))
const { bavail, bsize } = statfsSync(folder)
// Leave one page free, which is too little for the next write.
writeFileSync(filler, Buffer.alloc((bavail - 1) * bsize))
say(await replace(new Uint8Array(20_000)))
say(readFileSync(path, 'utf8'))
say(readdirSync(folder).sort().join())
rmSync(filler)
say(await replace(Buffer.from('new')))
say(readFileSync(path, 'utf8'))

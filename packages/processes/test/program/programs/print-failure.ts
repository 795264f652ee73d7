/** Runs the prepared module from the standard input, and prints how it fails. */
import { buffer } from 'node:stream/consumers'
import { initOf, run } from '../kit/run.ts'

console.log(run(initOf(await buffer(process.stdin))).failure)

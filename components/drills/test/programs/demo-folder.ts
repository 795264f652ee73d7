/** Creates a demo directory under its argument, prints the path, and exits when its parent does. */
import { createDemoFolder } from '../../src/demo/folder.ts'

const parent = process.ppid
const folder = await createDemoFolder(process.argv[2])
process.stdout.write(`${folder.path}\n`)
setInterval(() => {
  if (process.ppid !== parent) process.exit()
}, 250)

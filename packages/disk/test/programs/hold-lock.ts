/**
 * Tries to lock a directory, prints the result, and holds the lock until it is killed.
 *
 * usage: hold-lock.ts FOLDER PURPOSE [nested]
 */
import { lockFolder } from '../../src/folder-lock.ts'

const [folder = '', purpose = '', nested] = process.argv.slice(2)
const release = await lockFolder(folder, purpose, { isNested: nested !== undefined })
process.stdout.write(release === undefined ? 'refused\n' : 'locked\n')
// The lock alone does not keep the process alive.
if (release !== undefined) setInterval(() => {}, 2 ** 30)

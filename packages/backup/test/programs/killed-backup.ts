/**
 * usage: killed-backup.ts URL LOGIN STEP
 *
 * Backs up the sample disk of that number, and kills itself before its STEP-th change of the
 * repository. LOGIN is JSON.
 */
import { openFileStore, type PlaceLogin } from '@mycelium/places'
import { openRepository } from '../../src/index.ts'
import { passphrase, sampleDisk, watching } from '../backup-kit.ts'

const [url = '', login = '', step = ''] = process.argv.slice(2)
let count = 0
const store = watching(
  openFileStore(url, { login: (JSON.parse(login) as PlaceLogin | null) ?? undefined }),
  () => ++count === Number(step) && process.kill(process.pid, 'SIGKILL'),
)
await using repository = await openRepository(store, { passphrase })
await repository.save(`step-${step}`, await sampleDisk(Number(step)))

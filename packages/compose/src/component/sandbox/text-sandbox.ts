/** The commands of util-linux that confine the reading of a pasted project. See ADR 0093. */
import { dirname, join, relative } from 'node:path'
import { embed } from '@mycelium/interface/embed'
import { isWithin } from '../../core/apply/file-merge.ts'
import { withVariables } from '../../core/apply/guest-scripts.ts'

/** The root directory of Compose: a private tmpfs, in which the reader also stages its copies. */
const ROOT = '/dev/shm'
/** Where Compose finds itself and its libraries. */
const PROGRAM = '/program'
const DIE_WITH_PARENT = ['setpriv', '--no-new-privs', '--pdeathsig=KILL']

const SET_UP = withVariables({ ROOT, PROGRAM }, embed('./text-sandbox.sh', import.meta.url))

interface Sandbox {
  /** The prefix that runs the reader without a network, and with mounts that end with it. */
  readonly prefix: readonly string[]
  /** The command that runs Compose without capabilities or the machine's files. */
  readonly compose: readonly string[]
}

/** @param command - the command of `prepareComposeProgram`, which begins with its ELF loader */
export function sandboxFor(command: readonly [string, ...string[]]): Sandbox {
  const paths = command.filter((word) => word.startsWith('/'))
  let tree = dirname(command[0])
  while (tree !== '/' && !paths.every((path) => isWithin(path, tree))) tree = dirname(tree)
  const moved = (word: string): string =>
    paths.includes(word) ? join(PROGRAM, relative(tree, word)) : word
  const asRoot = process.geteuid?.() === 0 ? [] : ['--map-root-user']
  return {
    prefix: [
      ...['nice', 'prlimit', '--core=0', 'unshare', ...asRoot, '--mount', '--net', '--ipc'],
      ...['sh', '-ec', SET_UP, tree, moved(command[0]), ...DIE_WITH_PARENT],
    ],
    // A user who has no id in its user namespace loses all capabilities at `execve`.
    compose: [...DIE_WITH_PARENT, 'unshare', '--user', `--root=${ROOT}`, ...command.map(moved)],
  }
}

/** Adds what git needs to the sandbox of a pasted project. See ADR 147. */
import { embed } from '@mycelium/interface/embed'
import { withVariables } from '../../core/apply/guest-scripts.ts'
import { sandboxFor } from './text-sandbox.ts'

/** A private tmpfs that has all that git writes. It also hides the sockets of the machine. */
export const ROOT = '/run'
/** The checkout. Its path is the same on every node, so the model is too. */
export const TREE = `${ROOT}/repository`
/** The user `nobody`. */
const NOBODY = 65_534
/** The most memory of each process of git. */
const GIT_BYTES_MAX = 512 * 2 ** 20

export interface FetchLimits {
  /** The space for a commit's files and for their compressed form, which are in memory. */
  readonly mebibytes: number
  readonly fileCount: number
  readonly timeoutMs: number
}

export interface GitSandbox {
  /** The prefix that runs the reader with only a loopback interface of its own. */
  readonly prefix: readonly string[]
  readonly compose: readonly string[]
  /** The command that runs git without privileges. All its children end with it. */
  readonly git: readonly string[]
  /** The user who must own git's files, as the reader sees it. */
  readonly owner: number
}

const SET_UP = withVariables({ ROOT }, embed('./git-sandbox.sh', import.meta.url))

/** @param command - the command of `prepareComposeProgram` */
export function gitSandboxFor(
  command: readonly [string, ...string[]],
  { mebibytes, fileCount }: FetchLimits,
): GitSandbox {
  const { prefix, compose } = sandboxFor(command)
  const options = `size=${mebibytes}m,nr_inodes=${fileCount},mode=0755,nosuid,nodev,noexec`
  const isRoot = process.geteuid?.() === 0
  const withoutRights = isRoot
    ? ['setpriv', `--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups']
    : ['unshare', '--user', 'setpriv']
  return {
    prefix: [...prefix, 'sh', '-ec', SET_UP, options],
    compose,
    git: [
      ...['setpriv', '--pdeathsig=KILL', 'prlimit', `--data=${GIT_BYTES_MAX}`],
      // The kernel forgets the signal of `--kill-child` when the user changes.
      ...['unshare', '--pid', '--kill-child', ...withoutRights, '--pdeathsig=KILL', 'git'],
    ],
    owner: isRoot ? NOBODY : 0,
  }
}

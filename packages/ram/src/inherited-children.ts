import { readdirSync, readFileSync } from 'node:fs'
import { loadAddon } from './addon.ts'

/**
 * Collects the exit status of each present child process when it ends. After `process.execve`, Node
 * does not know the children of the former program, and would leave them as zombies. Call it before
 * any child process is spawned, since Node must collect those itself.
 *
 * @throws `ERR_RAM_NO_ADDON`
 */
export function reapInheritedChildren(): void {
  const addon = loadAddon()
  let children = readdirSync('/proc').map(Number).filter(isChild)
  const reap = (): void => {
    children = children.filter((pid) => !addon.reapChild(pid))
    if (children.length === 0) process.off('SIGCHLD', reap)
  }
  process.on('SIGCHLD', reap)
  reap()
}

function isChild(pid: number): boolean {
  try {
    return (
      pid > 0 && readFileSync(`/proc/${pid}/status`, 'latin1').includes(`\nPPid:\t${process.pid}\n`)
    )
  } catch {
    return false // it has ended
  }
}

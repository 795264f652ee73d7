/** The SSH server as a component of a node. */
export { SSH_COMMANDS } from './commands.ts'
export { sshComponent } from './component.ts'

/** The network's domain and the certificates of projects, as a component of a node. */
export { HTTPS_COMMANDS } from './commands.ts'
export { httpsComponent } from './component.ts'

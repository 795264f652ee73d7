/** What pure code may import. */
export { largestGuest } from './core/vm-memory.ts'

/** The upstream builds of Kubernetes, etcd and CoreDNS that tests and benchmarks run. */
import { missingPrograms, programDirectory } from './conda-programs.ts'

/** The directory that holds the programs. */
export const STOCK_PROGRAMS: string = programDirectory('stock-programs')

/** The skip reason to append to a test's name. It is empty if the programs are installed. */
export const NO_STOCK_PROGRAMS: string = missingPrograms('stock-programs')

/** The environment in which `npm start` gives stores huge pages, see libs/server/launcher/src/node-flags.ts. */
export const HUGE_PAGES = { GLIBC_TUNABLES: 'glibc.malloc.hugetlb=1:glibc.malloc.mmap_threshold=4194304' } as const;

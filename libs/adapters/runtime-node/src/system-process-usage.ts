import { machine, release, totalmem, type } from 'node:os';
import { arch, execPath, memoryUsage, pid, resourceUsage } from 'node:process';
import { getHeapStatistics } from 'node:v8';
import type { ProcessInfo } from '#libs/foundation/ports';

const ARCHITECTURES_32_BIT: readonly string[] = ['arm', 'ia32', 'mips', 'mipsel', 'ppc', 's390'];

export class SystemProcessUsage implements ProcessInfo {
  readonly processId = pid;
  readonly os = `${type()} ${release()} ${machine()}`;
  readonly archBits = ARCHITECTURES_32_BIT.includes(arch) ? 32 : 64;
  readonly executable = execPath;
  readonly systemMemoryBytes = totalmem();

  heap(): { readonly usedBytes: number; readonly totalBytes: number; readonly residentBytes: number } {
    const heap = getHeapStatistics();
    return {
      usedBytes: heap.used_heap_size,
      totalBytes: heap.total_heap_size,
      residentBytes: heap.total_physical_size,
    };
  }

  cpuSeconds(): { readonly user: number; readonly system: number } {
    const { userCPUTime, systemCPUTime } = resourceUsage();
    return { user: userCPUTime / 1e6, system: systemCPUTime / 1e6 };
  }

  rssBytes(): number {
    return memoryUsage.rss();
  }

  cpuMs(): number {
    const { userCPUTime, systemCPUTime } = resourceUsage();
    return Math.round((userCPUTime + systemCPUTime) / 1000);
  }
}

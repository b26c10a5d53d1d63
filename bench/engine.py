#!/usr/bin/env python3
"""Times plan, apply, no-op plan and destroy plan of terraform_data resources, next to Terraform and OpenTofu as tools/agree installs them.

usage: engine.py TERRACE [--sizes 1000,10000] [--shapes separate,chains,count,for_each,chain,module_key,element] [--steps plan,apply,...] [--stock-limit SECONDS] [--alone]

Each figure is one whole process: processor seconds and peak resident MiB, as GNU time reports them. A rival that runs longer than the limit is
stopped, and what it had used by then is shown after ">". Rivals plan on the state that terrace wrote. A plan of terrace is too short to even out
the machine's changing speed, so its figure is the mean of runs before and after the rivals'."""
import argparse
import functools
import os
import pathlib
import resource
import shutil
import statistics
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tools" / "agree"))
import referee  # noqa: E402

CHAINS = 100
RUNS = 5


def separate(count):
    return "".join(f'resource "terraform_data" "r{i}" {{\n  input = "value {i}"\n}}\n\n' for i in range(count))


def chains(count, width=CHAINS):
    blocks = []
    for i in range(count):
        value = f"terraform_data.r{i - width}.output" if i >= width else f'"value {i}"'
        blocks.append(f'resource "terraform_data" "r{i}" {{\n  input = {value}\n}}\n\n')
    return "".join(blocks)


def count(number):
    return f'resource "terraform_data" "r" {{\n  count = {number}\n  input = "value ${{count.index}}"\n}}\n'


def for_each(number):
    # range() gives 1,024 values at most.
    numbers = f"flatten([for a in range({-(-number // 1000)}) : [for b in range({min(number, 1000)}) : a * 1000 + b]])"
    return (f'locals {{\n  all = {{ for i in {numbers} : "key${{i}}" => i }}\n}}\n\n'
            'resource "terraform_data" "r" {\n  for_each = local.all\n  input    = "value ${each.value}"\n}\n')


def module_key(number):
    """Each instance of one module reads an instance of another."""
    return (for_each(number).partition("resource")[0] +
            'module "a" {\n  source   = "./part"\n  for_each = local.all\n  in       = each.key\n}\n\n'
            'module "b" {\n  source   = "./part"\n  for_each = local.all\n  in       = module.a[each.key].x\n}\n')


def element(number):
    return count(number) + (f'\nresource "terraform_data" "s" {{\n  count = {number}\n'
                            '  input = element(terraform_data.r[*].id, count.index)\n}\n')


PART = ('variable "in" {}\n\nresource "terraform_data" "r" {\n  input = var.in\n}\n\n'
        'output "x" {\n  value = terraform_data.r.id\n}\n')
# These show how time grows with references between instances. They are measured only if --shapes names them.
REFERENCES = {"module_key": module_key, "element": element}
SHAPES = {"separate": separate, "chains": chains, "count": count, "for_each": for_each, "chain": lambda count: chains(count, 1)}
STEPS = [
    ("plan", ["plan", "-input=false", "-no-color"]),
    ("apply", ["apply", "-auto-approve", "-input=false", "-no-color"]),
    ("no-op plan", ["plan", "-input=false", "-no-color", "-detailed-exitcode"]),
    ("destroy plan", ["plan", "-destroy", "-input=false", "-no-color"]),
]


def environment():
    return dict(os.environ, CHECKPOINT_DISABLE="1", NO_COLOR="1", TF_CLI_CONFIG_FILE=os.devnull)


def measure(command, directory, limit):
    """(processor seconds, MiB, whether it was stopped). The peak of a child of this process would begin at Python's own."""
    def used():
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        return usage.ru_utime + usage.ru_stime

    before = used()
    done = subprocess.run(["/usr/bin/time", "-f", "%M", "timeout", "--foreground", "-s", "KILL", str(limit), *command], cwd=directory, env=environment(),
                          stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
    stopped = done.returncode in (124, 137)
    if done.returncode and not stopped:
        sys.exit(f"{command} failed:\n{done.stderr}")
    return used() - before, int(done.stderr.split()[-1]) / 1024, stopped


def drop_from_cache(program):
    """So that it is read as after a boot. Of a file that was just written the kernel maps larger pieces, which adds up to 3 MiB to a peak."""
    with open(program, "rb") as file:
        os.fsync(file)
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
    measure([program, "version"], "/", 0)


def cell(figure, ours=None):
    seconds, memory, stopped = figure
    times = f" ({seconds / ours[0]:.0f}x, {memory / ours[1]:.1f}x)" if ours else ""
    return f"{'>' if stopped else ''}{seconds:.2f} / {memory:.0f}{times}"


def run(terrace, rivals, shape, size, options):
    with tempfile.TemporaryDirectory() as folder:
        own = pathlib.Path(folder, "terrace")
        (own / "part").mkdir(parents=True)
        (own / "part/main.tf").write_text(PART)
        (own / "main.tf").write_text((SHAPES | REFERENCES)[shape](size))
        for step, arguments in STEPS:
            wanted = step in options.steps.split(",")
            ours = functools.partial(measure, [terrace, *arguments], own, 0)
            if not wanted:
                ours()
                continue
            before, after = (0, 1) if step == "apply" else (RUNS, RUNS)
            figures = [ours() for _ in range(before)]
            theirs = [measure([program, *arguments], shutil.copytree(own, f"{folder}/{name} {step}"), options.stock_limit)
                      for name, program in rivals.items()]
            figures += [ours() for _ in range(after)]
            mean = [statistics.mean(column) for column in zip(*figures)]
            print(f"{shape:<10}{size:>7}  {step:<14}{cell(mean):>14}" + "".join(f"{cell(each, mean):>32}" for each in theirs), flush=True)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("terrace")
    parser.add_argument("--sizes", default="1000,10000")
    parser.add_argument("--shapes", default=",".join(SHAPES))
    parser.add_argument("--steps", default=",".join(step for step, _ in STEPS))
    parser.add_argument("--stock-limit", type=float, default=120)
    parser.add_argument("--alone", action="store_true")
    options = parser.parse_args()
    found = "--alone" if options.alone else referee.find()
    rivals = {} if isinstance(found, str) else {f"Terraform {referee.TERRAFORM}": referee.CACHE / "env/bin/terraform", f"OpenTofu {referee.TOFU}": referee.CACHE / "env/bin/tofu"}
    for program in (os.path.abspath(options.terrace), *rivals.values()):
        drop_from_cache(program)
    print("processor seconds / peak MiB of each command" + ("" if rivals else f"; without rivals: {found}"))
    print(f"{'shape':<10}{'size':>7}  {'command':<14}{'terrace':>14}" + "".join(f"{name:>32}" for name in rivals), flush=True)
    for size in map(int, options.sizes.split(",")):
        for shape in options.shapes.split(","):
            run(os.path.abspath(options.terrace), rivals, shape, size, options)


if __name__ == "__main__":
    main()

// terrace taint and untaint
#include <fmt/format.h>

#include "cli/commands/commands.h"
#include "cli/commands/state_edit.h"
#include "state/address.h"

namespace terrace::cli {

namespace {

int set_taint(Context& context, const Arguments& arguments, bool taint) {
  StateEditFlags edit;
  bool allow_missing = false;
  Flags flags(taint ? "taint [options] ADDRESS" : "untaint [options] ADDRESS",
              taint ? "Marks an object as tainted, so that the next apply replaces it. To replace an object without "
                      "changing the state first, use \"terrace apply -replace\"."
                    : "Removes the tainted mark from an object, so that the next apply does not replace it.");
  flags.boolean("allow-missing", &allow_missing, "Exit code 0 even if the object does not exist.");
  edit.add_to(flags);
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  Result<state::Address, std::string> address = state::parse_instance_address(rest[0]);
  if (!address) return context.fail("Invalid address", address.error());
  if (address->resource.mode != state::Mode::kManaged)
    return context.fail("Invalid address", "Data sources can't be tainted. They are read during each plan.");
  bool missing = false;
  int code = edit_state(context, edit, taint ? "taint" : "untaint", [&](state::State& state) {
    const state::Instance* instance = state.find(address->resource, address->key);
    if (instance == nullptr || !instance->current) {
      missing = true;
      if (!allow_missing)
        context.fail("No such resource instance",
                     fmt::format("There is no resource instance in the state with the address {}. Nothing was changed.",
                                 rest[0]));
      return false;
    }
    if (!taint && !instance->current->tainted) {
      context.fail(
          "Resource instance is not tainted",
          fmt::format("Resource instance {} is not currently tainted, and so it cannot be untainted.", rest[0]));
      return false;
    }
    auto object = std::make_shared<state::Object>(*instance->current);
    object->tainted = taint;
    state.resources.at(address->resource).instances.at(address->key).current = std::move(object);
    return true;
  });
  if (missing && allow_missing) {
    context.print(fmt::format("No such resource instance: {}. Nothing was changed.\n", rest[0]));
    return 0;
  }
  if (code == 0)
    context.print(fmt::format("Resource instance {} has been {}.\n", rest[0],
                              taint ? "marked as tainted" : "successfully untainted"));
  return code;
}

}  // namespace

int taint_command(Context& context, const Arguments& arguments) {
  return set_taint(context, arguments, true);
}

int untaint_command(Context& context, const Arguments& arguments) {
  return set_taint(context, arguments, false);
}

}  // namespace terrace::cli

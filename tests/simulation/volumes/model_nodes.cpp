#include "simulation/volumes/model_nodes.h"

#include <fmt/format.h>

namespace terrace::simulation {

std::string ModelNodes::mounted_on(const std::string& instance) const {
  return swarm_.disks.contains(instance) ? ec2_.machines.at(instance).disk : "";
}

bool ModelNodes::responds(const std::string& instance) {
  const ModelEc2::Machine& machine = ec2_.machines.at(instance);
  return machine.is_alive() && !ec2_.is_down(machine.zone) && swarm_.now >= agents_[instance].silent_until;
}

void ModelNodes::obey(const std::string& instance, Agent& agent) {
  const auto given = orders_.find(instance);
  const bool is_new = given != orders_.end() && (!agent.order || given->second.number > agent.order->number);
  if (is_new && !ec2_.machines.at(instance).is_old && !ec2_.is_unlucky()) {
    scenario_.say(fmt::format("  {} is told to have \"{}\"", instance, given->second.volume));
    agent.order = given->second;
    agent.error.clear();
  }
  const std::string wanted = agent.order ? agent.order->volume : ec2_.machines.at(instance).disk;
  if (wanted == mounted_on(instance) || ec2_.is_unlucky()) return;
  ec2_.unmount(instance);
  if (wanted.empty()) return;
  const ModelEc2::Volume& volume = ec2_.volumes.at(wanted);
  if (volume.instance != instance || volume.state == node::EbsVolume::kAttaching) return;
  const bool fails = volume.identity.empty() || volume.state == node::EbsVolume::kError || ec2_.is_unlucky();
  agent.error = fails ? "It has no usable file system." : "";
  if (fails) return scenario_.say(fmt::format("  {} can't mount {}", instance, wanted));
  ec2_.mount(instance, wanted);
}

void ModelNodes::advance() {
  for (const auto& [instance, machine] : ec2_.machines) {
    Agent& agent = agents_[instance];
    if (responds(instance)) obey(instance, agent);
    if (swarm_.disks.contains(instance) && !std::exchange(agent.has_joined, true)) swarm_.join(instance, machine.label);
    if (machine.is_alive() && ec2_.is_unlucky() && ec2_.is_unlucky())
      agent.silent_until = swarm_.now + scenario_.draw_below(400);
    if (!swarm_.disks.contains(instance) || ec2_.is_down(machine.zone)) swarm_.stop_docker(instance);
  }
  std::erase_if(swarm_.docker.nodes, [&](const docker::SwarmNode& node) {
    return !ec2_.is_listed(ec2_.machines.at(node.id)) && scenario_.draw() < 0.5;
  });
}

// A report may be one pass old.
void ModelNodes::report() {
  for (const auto& [instance, machine] : ec2_.machines) {
    bool& is_old = agents_[instance].has_old_report;
    is_old = !is_old && swarm_.reports.contains(instance) && ec2_.is_unlucky();
    if (is_old) continue;
    swarm_.reports.erase(instance);
    if (!responds(instance) || !swarm_.disks.contains(instance)) continue;
    swarm_.report_volumes(instance, ec2_.volumes.at(machine.disk).identity);
    if (!machine.is_old) swarm_.reports.at(instance).disk = machine.disk;
  }
}

Task<Status<>> ModelNodes::order(DiskOrders orders) {
  if (orders != orders_ && ec2_.is_unlucky()) co_return fail_with(Error::kConflict, "the swarm's state has changed");
  orders_ = std::move(orders);
  co_return Status<>();
}

Task<node::DiskAnswers> ModelNodes::ask(std::set<std::string> instances) {
  node::DiskAnswers answers;
  for (const std::string& instance : instances) {
    if (!responds(instance) || ec2_.machines.at(instance).is_old) continue;
    const Agent& agent = agents_.at(instance);
    const std::string mounted = mounted_on(instance);
    answers[instance] = {.mounted = mounted,
                         .has_volumes = !mounted.empty(),
                         .is_btrfs = !mounted.empty(),
                         .order = agent.order ? agent.order->number : 0,
                         .is_released = agent.order && (mounted.empty() || mounted == agent.order->volume),
                         .error = agent.error};
  }
  co_return answers;
}

}  // namespace terrace::simulation

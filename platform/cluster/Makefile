# The cluster's commands as make targets. Each target runs terrace, which orders the stacks by their dependencies, asks
# before it changes anything, and can be run again after any interruption.
#   make help            make plan_etcd          make vpc                make destroy_all

TERRACE ?= terrace
# Further options for the command, such as ARGS=-auto-approve or ARGS=-only.
ARGS    ?=

# A stack of your own is one more folder here, with the same targets.
STACKS := $(sort $(notdir $(patsubst %/,%,$(dir $(wildcard stacks/*/*.tf)))))
ROLES  := $(filter etcd worker admiral,$(STACKS))
# Whether cluster.tfvars chooses the stacks.
CHOSEN := $(shell grep '^optional_stacks *= *\[' cluster.tfvars)

# Without a target, the key, etcd and the workers are created and the existing stacks are updated, after confirmation.
.DEFAULT_GOAL := default
VERBS := plan plan_destroy refresh destroy show output graph
.PHONY: default help init all create_all elb show graph status menu $(STACKS) \
	$(foreach verb,$(VERBS),$(addprefix $(verb)_,all elb $(STACKS))) \
	$(addprefix upload_,$(ROLES)) $(addprefix roll_,$(ROLES)) $(addsuffix _ips,$(addprefix get_,$(ROLES))) \
	get_vpc_id get_elb_names get_ami get_rds_passwords create_keypair destroy_keypair keypair_exists add_keypair \
	certs show_certs lock unlock show_lock create_cloudtrail_all show_cloudtrail_all delete_cloudtrail_all list_machines permissions

help:
	@echo "Usage: make (<stack> | plan_<stack> | refresh_<stack> | show_<stack> | output_<stack> | graph_<stack> |"
	@echo "             plan_destroy_<stack> | destroy_<stack>)"
	@echo "Available stacks: $(STACKS); all of them: all; both load balancers: elb"
	@echo "A target includes the stack's dependencies; ARGS=-only leaves them out."
	@echo "For example: make plan_worker   # shows the changes for the workers"
	@echo
	@echo "  status show graph menu              health; resources; a diagram (graph-all.png); a full-screen menu"
	@echo "  get_<role>_ips list_machines        IP addresses of the nodes; the machines registered in etcd"
	@echo "  get_vpc_id get_elb_names get_ami    the VPC's ID; the load balancers' DNS names; the nodes' AMIs"
	@echo "  get_rds_passwords                   the databases' users and passwords"
	@echo "  upload_<role> roll_<role>           push a changed node configuration; replace the nodes one at a time"
	@echo "  create_keypair add_keypair keypair_exists destroy_keypair"
	@echo "  certs show_certs                    create missing certificates; list the certificates"
	@echo "  lock unlock show_lock               lock the cluster against other operators; unlock it; show the lock"
	@echo "  create_cloudtrail_all show_cloudtrail_all delete_cloudtrail_all"
	@echo "  permissions                         the least-privilege IAM policy for an operator"
	@echo "Roles: $(ROLES)"

# Every stack's folder is checked, without a state or the network.
init:
	@for stack in $(STACKS); do echo "$$stack:"; $(TERRACE) -chdir=stacks/$$stack init $(ARGS) || exit 1; done

# The names that stand for several stacks.
stacks_of = $(patsubst elb,elb-ci elb-dockerhub,$(1))

default:
	$(TERRACE) up -create-key $(ARGS) $(if $(CHOSEN),,existing $(filter worker,$(STACKS)))
	$(if $(filter worker,$(STACKS)),@$(TERRACE) nodes worker)

create_all: all
all elb $(STACKS):
	$(TERRACE) up $(ARGS) $(call stacks_of,$@)

$(addprefix plan_,all elb $(STACKS)):
	$(TERRACE) plan $(ARGS) $(call stacks_of,$(@:plan_%=%))

$(addprefix plan_destroy_,all elb $(STACKS)):
	$(TERRACE) plan -destroy $(ARGS) $(call stacks_of,$(@:plan_destroy_%=%))

$(addprefix refresh_,all elb $(STACKS)):
	$(TERRACE) refresh $(ARGS) $(call stacks_of,$(@:refresh_%=%))

$(addprefix destroy_,all elb $(STACKS)):
	$(TERRACE) down $(ARGS) $(call stacks_of,$(@:destroy_%=%))

show: show_all
$(addprefix show_,all elb $(STACKS)):
	$(TERRACE) show $(ARGS) $(call stacks_of,$(@:show_%=%))

$(addprefix output_,all elb $(STACKS)):
	$(TERRACE) output $(ARGS) $(call stacks_of,$(@:output_%=%))

graph: graph_all
$(addprefix graph_,all elb $(STACKS)):
	$(TERRACE) graph -out=$(@:graph_%=graph-%).png $(ARGS) $(call stacks_of,$(@:graph_%=%))

status menu:
	$(TERRACE) $@ $(ARGS)

$(addsuffix _ips,$(addprefix get_,$(ROLES))):
	@$(TERRACE) nodes $(ARGS) $(@:get_%_ips=%)

list_machines:
	@$(TERRACE) machines $(ARGS)

get_vpc_id:
	@$(TERRACE) vpc-id $(ARGS)

get_elb_names:
	@$(TERRACE) elb-name $(ARGS)

get_ami:
	@$(TERRACE) image $(ARGS)

get_rds_passwords:
	@$(TERRACE) rds-passwords $(ARGS)

$(addprefix upload_,$(ROLES)):
	$(TERRACE) config push $(ARGS) $(@:upload_%=%)

$(addprefix roll_,$(ROLES)):
	$(TERRACE) roll $(ARGS) $(@:roll_%=%)

create_keypair:
	$(TERRACE) keys create $(ARGS)

add_keypair:
	$(TERRACE) keys add $(ARGS)

keypair_exists:
	@$(TERRACE) keys exists $(ARGS)

destroy_keypair:
	$(TERRACE) keys delete $(ARGS)

certs:
	$(TERRACE) certs create $(ARGS)

show_certs:
	@$(TERRACE) certs show $(ARGS)

lock unlock:
	$(TERRACE) session $@ $(ARGS)

show_lock:
	@$(TERRACE) session show $(ARGS)

create_cloudtrail_all show_cloudtrail_all delete_cloudtrail_all:
	$(TERRACE) cloudtrail $(@:%_cloudtrail_all=%) $(ARGS)

permissions:
	@$(TERRACE) permissions $(ARGS) all

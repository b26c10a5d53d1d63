# An EC2 Instance Connect Endpoint, through which "terrace ssh" reaches all nodes. Workers and admiral nodes accept port 22 from
# the VPC anyway.
resource "aws_security_group" "ssh_tunnel" {
  count = var.ssh_tunnel ? 1 : 0

  name        = "${var.cluster_name}-ssh-tunnel"
  description = "Instance Connect Endpoint of ${var.cluster_name}"
  vpc_id      = data.terraform_remote_state.vpc.outputs.vpc_id

  tags = {
    Name = "${var.cluster_name}-ssh-tunnel"
  }
}

resource "aws_vpc_security_group_egress_rule" "ssh_tunnel" {
  count = var.ssh_tunnel ? 1 : 0

  security_group_id = aws_security_group.ssh_tunnel[0].id
  description       = "ssh to the nodes"
  cidr_ipv4         = data.terraform_remote_state.vpc.outputs.vpc_cidr
  ip_protocol       = "tcp"
  from_port         = 22
  to_port           = 22
}

resource "aws_vpc_security_group_ingress_rule" "ssh_tunnel" {
  count = var.ssh_tunnel ? 1 : 0

  security_group_id            = module.nodes.security_group_id
  description                  = "ssh from the tunnel"
  referenced_security_group_id = aws_security_group.ssh_tunnel[0].id
  ip_protocol                  = "tcp"
  from_port                    = 22
  to_port                      = 22
}

resource "aws_ec2_instance_connect_endpoint" "this" {
  count = var.ssh_tunnel ? 1 : 0

  subnet_id          = data.terraform_remote_state.vpc.outputs.subnet_ids["etcd"][0]
  security_group_ids = [aws_security_group.ssh_tunnel[0].id]
  preserve_client_ip = false

  tags = {
    Name = "${var.cluster_name}-ssh-tunnel"
  }
}

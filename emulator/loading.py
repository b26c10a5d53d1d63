"""Makes moto cheaper to load. It acts when it is imported."""

import gc

import botocore.session

# Next to nothing that is loaded becomes garbage. tuning.freeze_objects turns the collector on again.
gc.disable()

# moto asks several new sessions for regions, and each would read AWS's endpoints and the service's model again.
botocore.session.Session.get_available_regions = botocore.session.get_session().get_available_regions

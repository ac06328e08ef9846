<!-- Everything but the arms and the pizzas, which scene.py adds. layout.py has the matching positions. -->
<mujoco>
  <compiler angle="radian"/>
  <option integrator="implicitfast" timestep="0.005"/>
  <visual>
    <global offwidth="1280" offheight="720"/>
    <headlight ambient=".45 .45 .45" diffuse=".3 .3 .3" specular="0 0 0"/>
  </visual>
  <default>
    <default class="oven"><geom type="box" contype="0" conaffinity="3" rgba=".62 .3 .22 1"/></default>
    <default class="scenery"><geom type="box" contype="0" conaffinity="0" rgba=".6 .64 .68 1"/></default>
  </default>
  <worldbody>
    <light type="directional" dir="-.3 .4 -1" diffuse=".4 .4 .4" specular=".1 .1 .1" castshadow="false"/>
    <camera name="front" pos="0 -1.14 2.45" xyaxes="1 0 0 0 .836 .549" fovy="28"/>
    <geom class="scenery" name="floor" size="5 5 .01" pos="0 0 -.01" rgba=".9 .91 .92 1"/>
    <geom class="scenery" name="dispenser" size=".16 .16 .12" pos="-.95 .45 .12"/>
    <geom class="scenery" name="packer" size=".16 .16 .12" pos=".95 .45 .12"/>
    <frame name="arm1" pos="-.36 -.15 0"/>
    <frame name="arm2" pos=".36 -.15 0"/>
    <body name="oven" pos="0 .8 0" childclass="oven">
      <geom size=".24 .17 .08" pos="0 0 .08"/>
      <geom size=".02 .17 .12" pos="-.22 0 .28"/>
      <geom size=".02 .17 .12" pos=".22 0 .28"/>
      <geom size=".2 .01 .12" pos="0 .16 .28" rgba="1 .55 .15 1"/>
      <geom name="roof" size=".24 .17 .005" pos="0 0 .405" rgba=".62 .3 .22 .25"/>
      <geom name="left_rail" size=".012 .14 .045" pos="-.1 -.02 .205" rgba=".2 .2 .2 1"/>
      <geom name="right_rail" size=".012 .14 .045" pos=".1 -.02 .205" rgba=".2 .2 .2 1"/>
    </body>
  </worldbody>
</mujoco>
